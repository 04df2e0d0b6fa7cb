package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

/**
 * Identifies a chunk: the {@link Ordinal} of the log entry that created it. Never reused. The
 * highest values are no ordinals: each stands for a hole of a certain length.
 */
public record ChunkHandle(long value) implements Comparable<ChunkHandle> {
  /** The longest hole that a handle can stand for. */
  public static final long MAX_HOLE_BYTES = Ordinal.MAX_INDEX;

  private static final long FIRST_HOLE = Long.MAX_VALUE - MAX_HOLE_BYTES;

  public ChunkHandle {
    if (value < 0) {
      throw new IllegalArgumentException("negative ChunkHandle: " + value);
    }
  }

  /** The handle of this many zeros that are not stored. */
  public static ChunkHandle hole(long lengthBytes) {
    if (lengthBytes <= 0 || lengthBytes > MAX_HOLE_BYTES) {
      throw new IllegalArgumentException("a hole of " + lengthBytes + " bytes");
    }
    return new ChunkHandle(FIRST_HOLE + lengthBytes);
  }

  public boolean isHole() {
    return value > FIRST_HOLE;
  }

  /** The length of a hole; 0 for any other chunk. */
  public long holeBytes() {
    return holeBytes(value);
  }

  /** The same for a handle's value. */
  public static long holeBytes(long value) {
    return Math.max(0, value - FIRST_HOLE);
  }

  /** Reads the form that {@link #toString} writes. */
  public static ChunkHandle parse(String text) {
    try {
      if (text.startsWith("0x")) {
        return new ChunkHandle(Long.parseUnsignedLong(text.substring(2), 16));
      }
    } catch (IllegalArgumentException e) {
      // falls through to the one error below
    }
    throw invalid("not a chunk handle: '" + text + "'", "write it as 0x51c");
  }

  @Override
  public int compareTo(ChunkHandle other) {
    return Long.compare(value, other.value);
  }

  @Override
  public String toString() {
    return "0x" + Long.toHexString(value);
  }
}
