package io.leasefs.chunkserver;

import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * How a chunkserver watches its disks.
 *
 * @param scrubBytesPerSecond a fixed rate of background verification; 0 disables it
 * @param scrubPeriodNanos the time that a round may take, which sets the rate unless that is fixed
 * @param scrubRoundNanos the minimum time between the starts of two rounds
 * @param timeoutSeconds how long a disk may hang before it is taken out of service; 0 for no limit
 */
public record DiskSettings(
    Optional<Long> scrubBytesPerSecond,
    long scrubPeriodNanos,
    long scrubRoundNanos,
    long timeoutSeconds) {
  static final DiskSettings DEFAULT =
      new DiskSettings(Optional.empty(), TimeUnit.DAYS.toNanos(14), TimeUnit.HOURS.toNanos(1), 120);

  boolean scrubsContinuously() {
    return scrubBytesPerSecond.map(rate -> rate > 0).orElse(true);
  }
}
