package io.leasefs.common.api;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import java.util.Locale;

/**
 * The access tokens of secure mode. The master signs a token after checking permissions, and
 * chunkservers verify it with keys from their registration and heartbeats. They are unrelated to
 * fencing tokens.
 */
public final class ChunkTokens {
  private ChunkTokens() {}

  /** What a token allows. Tokens contain the ordinal, so new constants go at the end. */
  public enum Access {
    /** Reading content and checksums. */
    READ,
    /** Sending frames under one session. */
    WRITE,
    /** Storing the small chunks of one reservation. */
    STORE,
    /** Asking for the length and forcing to disk, which both readers and writers may do. */
    STATUS
  }

  /**
   * The access that a call needs.
   *
   * @param session the writer's session for WRITE; otherwise 0
   */
  public record Request(Access access, ChunkHandle chunk, long session) {
    public Request(Access access, ChunkHandle chunk) {
      this(access, chunk, 0);
    }

    /** A read of no bytes only tells the chunk's length. */
    public static Request forRead(ChunkHandle chunk, long lengthBytes) {
      return new Request(lengthBytes == 0 ? Access.STATUS : Access.READ, chunk);
    }

    @Override
    public String toString() {
      return access.name().toLowerCase(Locale.ROOT) + " access to chunk " + chunk;
    }
  }

  /** Consecutive chunk handles. */
  public record Range(ChunkHandle first, int count) {
    public boolean contains(ChunkHandle chunk) {
      return Long.compareUnsigned(chunk.value() - first.value(), count) < 0;
    }
  }

  /** A token as a client receives it. Only {@code text} is sent to chunkservers. */
  public record Token(String text, Range chunks, long ttlNanos) {}

  /**
   * A signing key as a chunkserver receives it.
   *
   * @param secret in Base64
   * @param ttlNanos the time left when it was sent
   */
  public record SigningKey(long id, String secret, long ttlNanos) {
    @Override
    public String toString() {
      return "key " + Long.toHexString(id);
    }
  }

  /** The refusal after which a client gets a new token and tries again. */
  public static LeaseFsException stale() {
    return new LeaseFsException(
        ErrorCode.BUSY, ErrorReason.STALE_TOKEN, ErrorReason.STALE_TOKEN.text());
  }
}
