package io.leasefs.server.clock;

import io.leasefs.common.edge.Clock;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The clocks of a server process: {@link LeaseClocks} over the kernel's CLOCK_MONOTONIC and
 * CLOCK_BOOTTIME. Thread-safe; allocates nothing.
 *
 * <p>Both count from the start of the process. Their readings must not be compared with each other
 * or with those of another process.
 */
public final class SystemClock {
  private static final Logger logger = LoggerFactory.getLogger(SystemClock.class);

  /** For lease holders, which are chunkservers. */
  private static final Clock HOLDER;

  /** For lease grantors, which are masters. */
  private static final Clock GRANTOR;

  static {
    LongSupplier monotonic = System::nanoTime; // CLOCK_MONOTONIC, as the JVM reads it on Linux
    LongSupplier boot = bootOr(monotonic, () -> BootClock.nanos(BootClock.CLOCK_BOOTTIME));
    HOLDER = holder(monotonic, boot);
    GRANTOR = grantor(monotonic, boot);
  }

  private SystemClock() {}

  /** The holder's clock, which never lags real elapsed time except by drift. */
  public static Clock holder() {
    return HOLDER;
  }

  /** The grantor's clock, which never leads real elapsed time except by drift. */
  public static Clock grantor() {
    return GRANTOR;
  }

  /** Returns the boot clock if it is available; otherwise warns and returns the monotonic clock. */
  static LongSupplier bootOr(LongSupplier monotonic, LongSupplier boot) {
    try {
      var _ = boot.getAsLong();
      return boot;
    } catch (IllegalStateException | LinkageError e) {
      logger.warn(
          "boot clock unavailable: a suspended machine would count its leases as valid after it"
              + " wakes up reason=\"{}\"",
          e.toString());
      return monotonic;
    }
  }

  static Clock holder(LongSupplier monotonic, LongSupplier boot) {
    LongSupplier elapsed = LeaseClocks.holder(monotonic, boot);
    return new LeaseClock(elapsed, elapsed);
  }

  static Clock grantor(LongSupplier monotonic, LongSupplier boot) {
    return new LeaseClock(
        LeaseClocks.grantor(monotonic, boot), LeaseClocks.holder(monotonic, boot));
  }

  private record LeaseClock(LongSupplier elapsed, LongSupplier held) implements Clock {
    @Override
    public long nanos() {
      return elapsed.getAsLong();
    }

    @Override
    public long holderNanos() {
      return held.getAsLong();
    }

    @Override
    public long wallMillis() {
      return System.currentTimeMillis();
    }
  }
}
