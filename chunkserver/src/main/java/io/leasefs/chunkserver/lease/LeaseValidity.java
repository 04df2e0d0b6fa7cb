package io.leasefs.chunkserver.lease;

/** The validity of one lease, evaluated at each use. Thread-safe; never blocks. */
@FunctionalInterface
public interface LeaseValidity {
  /**
   * Whether the lease is held and its session has not expired.
   *
   * @param now the holder's clock, in nanoseconds
   */
  boolean validAt(long now);
}
