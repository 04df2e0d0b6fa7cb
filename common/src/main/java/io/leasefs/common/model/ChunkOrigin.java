package io.leasefs.common.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * What a replica records about its chunk, for a master whose backup is older than that chunk
 * (protocol, section 3). Chunkservers store and report it, and only the master interprets it.
 */
public final class ChunkOrigin {
  /** What a journal's header has room for. */
  public static final int MAX_BYTES = 330;

  public static final ChunkOrigin NONE = new ChunkOrigin(new byte[0]);

  /** The chunk replaces the only one of its file. A client can state no other origin. */
  public static final ChunkOrigin REWRITE = new ChunkOrigin(new byte[] {1});

  private final byte[] bytes;

  private ChunkOrigin(byte[] bytes) {
    this.bytes = bytes;
  }

  public static ChunkOrigin of(byte[] bytes) {
    return read(ByteBuffer.wrap(bytes), bytes.length);
  }

  /** Consumes this many bytes. Throws IllegalArgumentException if no origin has that length. */
  public static ChunkOrigin read(ByteBuffer from, int length) {
    if (length < 0 || length > MAX_BYTES) {
      throw new IllegalArgumentException("an origin of " + length + " bytes");
    }
    if (length == 0) {
      return NONE;
    }
    byte[] bytes = new byte[length];
    from.get(bytes);
    return new ChunkOrigin(bytes);
  }

  public byte[] toBytes() {
    return isEmpty() ? bytes : bytes.clone();
  }

  public int length() {
    return bytes.length;
  }

  public boolean isEmpty() {
    return bytes.length == 0;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ChunkOrigin origin && Arrays.equals(bytes, origin.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  @Override
  public String toString() {
    return HexFormat.of().formatHex(bytes);
  }
}
