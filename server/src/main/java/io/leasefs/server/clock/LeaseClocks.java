package io.leasefs.server.clock;

import java.util.function.LongBinaryOperator;
import java.util.function.LongSupplier;

/**
 * Combines two kernel clocks into a lease clock (protocol, section 1). CLOCK_MONOTONIC stops while
 * the machine is suspended, and CLOCK_BOOTTIME does not. A holder uses the larger elapsed time and
 * a grantor the smaller. After a suspend, a chunkserver therefore finds its leases expired, and a
 * master does not expire other servers' leases early.
 *
 * <p>Both clocks count from their creation. They are thread-safe, and reading allocates nothing.
 */
public final class LeaseClocks {
  private LeaseClocks() {}

  /**
   * The holder's clock, which never lags real elapsed time except by drift.
   *
   * @param monotonic CLOCK_MONOTONIC, in nanoseconds from any origin
   * @param boot CLOCK_BOOTTIME, in nanoseconds from any origin
   */
  public static LongSupplier holder(LongSupplier monotonic, LongSupplier boot) {
    return elapsed(monotonic, boot, Math::max);
  }

  /** The grantor's clock, which never leads real elapsed time except by drift. */
  public static LongSupplier grantor(LongSupplier monotonic, LongSupplier boot) {
    return elapsed(monotonic, boot, Math::min);
  }

  private static LongSupplier elapsed(
      LongSupplier monotonic, LongSupplier boot, LongBinaryOperator choice) {
    long monotonicOrigin = monotonic.getAsLong();
    long bootOrigin = boot.getAsLong();
    return () ->
        choice.applyAsLong(monotonic.getAsLong() - monotonicOrigin, boot.getAsLong() - bootOrigin);
  }
}
