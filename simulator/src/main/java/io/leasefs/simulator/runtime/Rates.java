package io.leasefs.simulator.runtime;

import java.util.Random;

/**
 * The speed of one host.
 *
 * @param linkBytesPerSecond in each direction
 * @param queueNanos the longest time that a packet waits at a full link
 * @param diskBytesPerSecond for reads and writes together
 * @param forceNanos how long an fsync occupies the disk
 */
public record Rates(
    long linkBytesPerSecond, long queueNanos, long diskBytesPerSecond, long forceNanos) {
  /** Draws rates at which queues form, but the time bounds of a run with faults still hold. */
  public static Rates drawModerate(Random random) {
    return new Rates(
        8_000_000L << random.nextInt(4),
        random.nextLong(5_000_000),
        50_000_000L << random.nextInt(3),
        random.nextLong(300_000));
  }

  public Rates withLink(long bytesPerSecond) {
    return new Rates(bytesPerSecond, queueNanos, diskBytesPerSecond, forceNanos);
  }

  public Rates withDisk(long bytesPerSecond) {
    return new Rates(linkBytesPerSecond, queueNanos, bytesPerSecond, forceNanos);
  }
}
