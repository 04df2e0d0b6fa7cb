package io.leasefs.common.api;

import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;

/**
 * A mutation with its position in the chunk's order, as used in replication, journals and recovery.
 *
 * @param version the version whose primary assigned the serial
 * @param serial the position in the order, consecutive from 1
 * @param kind the operation
 * @param offset the offset chosen by the primary; for ABORT, the sequence; for FORGET, the
 *     watermark; for VERSION_START, 0, {@link #SEALS} or {@link #REOPENS}
 * @param file the client's file
 * @param session the client's session; 0 if the primary generated the mutation
 * @param sequence the client's sequence number; 0 if the primary generated the mutation
 * @param floor the client's floor
 * @param chunkLength the chunk's length in bytes after this mutation
 * @param detail for VERSION_START, the fence floor (a token); for DEAD, the session; for WRITE,
 *     APPEND and TRUNCATE, {@link #SEALS} if the mutation also seals the chunk; otherwise 0
 * @param checksums CRC32C of each 64 KiB piece of the payload
 * @param payload the data, or empty once it is on disk and has been released; readers must
 *     duplicate the buffer
 * @param payloadBytes the original length of the payload
 * @param forced whether the members fsync the chunk before they acknowledge it; not journaled
 */
public record Mutation(
    long version,
    long serial,
    MutationKind kind,
    long offset,
    FileId file,
    SessionId session,
    long sequence,
    long floor,
    long chunkLength,
    long detail,
    Checksums checksums,
    ByteBuffer payload,
    int payloadBytes,
    boolean forced) {

  /** Creates a mutation that holds its whole payload. */
  public Mutation(
      long version,
      long serial,
      MutationKind kind,
      long offset,
      FileId file,
      SessionId session,
      long sequence,
      long floor,
      long chunkLength,
      long detail,
      Checksums checksums,
      ByteBuffer payload) {
    this(
        version,
        serial,
        kind,
        offset,
        file,
        session,
        sequence,
        floor,
        chunkLength,
        detail,
        checksums,
        payload,
        payload.remaining(),
        /* forced= */ false);
  }

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  /** Marks a mutation that also seals the chunk. */
  public static final long SEALS = 1;

  /** Marks a VERSION_START that cancels an earlier seal. */
  public static final long REOPENS = 2;

  /** Whether this mutation seals the chunk. */
  public boolean seals() {
    return switch (kind) {
      case SEAL -> true;
      case WRITE, APPEND, TRUNCATE -> detail == SEALS;
      case VERSION_START -> offset == SEALS;
      case ABORT, DEAD, FORGET -> false;
    };
  }

  /** Whether this mutation cancels an earlier seal. */
  public boolean reopens() {
    return kind == MutationKind.VERSION_START && offset == REOPENS;
  }

  /** Returns this mutation without its payload, to be kept once the data is on disk. */
  public Mutation withoutPayload() {
    return withPayload(NOTHING);
  }

  /**
   * Returns this mutation with a copy of its payload, which stays valid when the original is
   * recycled.
   */
  public Mutation withCopiedPayload() {
    return withPayload(ByteBuffer.allocate(payload.remaining()).put(payload.duplicate()).flip());
  }

  /** Returns this mutation with another buffer. Its {@code payloadBytes} stay the same. */
  public Mutation withPayload(ByteBuffer replacement) {
    return copy(replacement, forced);
  }

  public Mutation asForced() {
    return copy(payload, /* forced= */ true);
  }

  private Mutation copy(ByteBuffer payload, boolean forced) {
    return new Mutation(
        version,
        serial,
        kind,
        offset,
        file,
        session,
        sequence,
        floor,
        chunkLength,
        detail,
        checksums,
        payload,
        payloadBytes,
        forced);
  }
}
