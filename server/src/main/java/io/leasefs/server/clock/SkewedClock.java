package io.leasefs.server.clock;

import io.leasefs.common.edge.Clock;

/**
 * A deliberately skewed clock, for testing leases on real processes. It drifts at a constant rate,
 * and its wall clock has a fixed offset. Thread-safe; allocates nothing.
 */
public final class SkewedClock implements Clock {
  private static final long MILLION = 1_000_000;

  private final Clock real;
  private final long driftPpm;
  private final long wallMillis;
  private final long origin;

  /**
   * Creates a clock whose monotonic time starts equal to the real clock's.
   *
   * @param driftPpm the drift in parts per million, above -1,000,000; negative for a slow clock
   * @param wallMillis the offset added to the wall clock
   */
  public SkewedClock(Clock real, long driftPpm, long wallMillis) {
    this.real = real;
    this.driftPpm = driftPpm;
    this.wallMillis = wallMillis;
    this.origin = real.nanos();
  }

  @Override
  public long nanos() {
    return skewed(real.nanos());
  }

  @Override
  public long holderNanos() {
    return skewed(real.holderNanos());
  }

  private long skewed(long nanos) {
    long elapsed = nanos - origin;
    // Split the multiplication so that years of uptime do not overflow.
    return origin + elapsed + elapsed / MILLION * driftPpm + elapsed % MILLION * driftPpm / MILLION;
  }

  @Override
  public long wallMillis() {
    return real.wallMillis() + wallMillis;
  }
}
