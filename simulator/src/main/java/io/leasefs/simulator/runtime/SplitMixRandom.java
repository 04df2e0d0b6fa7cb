package io.leasefs.simulator.runtime;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;

/** A SplitMix64 random number generator. Not thread-safe, and faster than {@link Random}. */
public final class SplitMixRandom extends Random {
  private static final long serialVersionUID = 1;
  private static final long GOLDEN = 0x9E3779B97F4A7C15L;

  private long state;

  public SplitMixRandom(long seed) {
    super(0);
    state = seed * GOLDEN + 0x51c;
  }

  public static <T> T pick(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  public static ByteBuffer randomBytes(Random random, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  /** Fills the rest of the buffer. */
  public ByteBuffer fill(ByteBuffer bytes) {
    while (bytes.remaining() >= Long.BYTES) {
      bytes.putLong(nextLong());
    }
    while (bytes.hasRemaining()) {
      bytes.put((byte) nextLong());
    }
    return bytes;
  }

  @Override
  public long nextLong() {
    state += GOLDEN;
    long mixed = (state ^ (state >>> 30)) * 0xBF58476D1CE4E5B9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
    return mixed ^ (mixed >>> 31);
  }

  @Override
  protected int next(int bits) {
    return (int) (nextLong() >>> (64 - bits));
  }
}
