package io.leasefs.s3.lifecycle;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.function.LongSupplier;

/**
 * Keeps the time by which objects expire, because the master visits all servers to answer. The time
 * stands still between two answers, so it can only delay a deletion. Not thread-safe.
 */
final class ExpiryTime {
  private static final long KEEP_NANOS = 10_000_000_000L;

  private long millis;
  private long askedNanos;

  /** Returns a Unix time. Fails with STARTING while nothing may expire. */
  long get(long nowNanos, LongSupplier master) {
    if (millis == 0 || nowNanos - askedNanos >= KEEP_NANOS) {
      millis = master.getAsLong();
      askedNanos = nowNanos;
    }
    if (millis == 0) {
      // A step would pass over objects that have expired. The next poll continues the pass.
      throw new LeaseFsException(ErrorCode.STARTING, "the master has not compared the clocks yet");
    }
    return millis;
  }
}
