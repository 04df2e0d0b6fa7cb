package io.leasefs.client.delegation;

import io.leasefs.client.edge.MemoryShare;

/**
 * How much content may wait in the journal: what the cluster takes in two seconds, at the rate of
 * the latest batches. No I/O and no clock.
 *
 * <p>The limit bounds how long other clients wait after a recall. It is 1 MiB until the first batch
 * has been measured, and stays between 256 KiB and 16 MiB.
 */
final class JournalLimit {
  static final long MIN_BYTES = 256 << 10;
  static final int MAX_BYTES = 16 << 20;

  private static final long FIRST_BYTES = 1 << 20;
  private static final long FLUSH_NANOS = 2_000_000_000L;

  /** A faster batch may have spent its time on round trips, so it shows only a minimum rate. */
  private static final long SLOW_BATCH_NANOS = FLUSH_NANOS / 4;

  private final MemoryShare memory;
  private long bytes = FIRST_BYTES;

  JournalLimit(MemoryShare memory) {
    this.memory = memory;
  }

  long bytes() {
    return Math.max(MIN_BYTES, Math.min(bytes, memory.of(MAX_BYTES)));
  }

  /** The limit grows by at most the batch's size, because a short burst overstates the rate. */
  void batchApplied(long contentBytes, long elapsedNanos) {
    long fitting = contentBytes * FLUSH_NANOS / Math.max(1, elapsedNanos);
    if (fitting > bytes) {
      bytes = Math.min(MAX_BYTES, Math.min(fitting, bytes + contentBytes));
    } else if (contentBytes > 0 && elapsedNanos >= SLOW_BATCH_NANOS) {
      bytes = Math.max(MIN_BYTES, fitting);
    }
  }
}
