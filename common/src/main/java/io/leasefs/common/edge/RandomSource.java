package io.leasefs.common.edge;

/** Random numbers: seeded in the simulator, cryptographically strong in production. Thread-safe. */
public interface RandomSource {
  /** Sixty-four random bits. */
  long nextLong();

  /** Uniform in [0, bound). */
  default int nextInt(int bound) {
    return (int) Long.remainderUnsigned(nextLong(), bound);
  }
}
