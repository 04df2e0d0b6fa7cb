package io.leasefs.common.checksum;

import java.nio.ByteBuffer;

/** Produces and recognizes runs of zero bytes. */
public final class Zeros {
  /** The most that {@link #of} returns. */
  public static final int MAX_BYTES = 1 << 20;

  private static final int STEP = 1 << 12;
  private static final ByteBuffer PAGE = ByteBuffer.allocate(STEP);

  private Zeros() {}

  /** Returns a shared buffer that must not be written. */
  public static ByteBuffer of(int bytes) {
    return Shared.BUFFER.slice(0, bytes);
  }

  /** Whether all remaining bytes are zero. The buffer's position does not change. */
  public static boolean areAll(ByteBuffer bytes) {
    for (int at = bytes.position(); at < bytes.limit(); at += STEP) {
      int count = Math.min(STEP, bytes.limit() - at);
      if (bytes.get(at) != 0 || !bytes.slice(at, count).equals(PAGE.slice(0, count))) {
        return false;
      }
    }
    return true;
  }

  /** Fills the rest of the buffer. */
  public static void fill(ByteBuffer target) {
    while (target.hasRemaining()) {
      target.put(PAGE.array(), 0, Math.min(STEP, target.remaining()));
    }
  }

  private static final class Shared {
    static final ByteBuffer BUFFER = ByteBuffer.allocate(MAX_BYTES);
  }
}
