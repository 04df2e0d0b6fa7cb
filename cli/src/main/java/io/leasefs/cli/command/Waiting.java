package io.leasefs.cli.command;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Backoff;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Polls with back-off until a condition holds or the time limit expires. */
public final class Waiting {
  private static final Backoff PAUSES = new Backoff(20_000_000, 500_000_000);

  private final String what;
  private final long limitNanos;
  private final LongSupplier clock;
  private long progressNanos;
  private long leastRemaining = Long.MAX_VALUE;

  /** A {@code limitNanos} of 0 means no limit. */
  public Waiting(String what, long limitNanos) {
    this(what, limitNanos, System::nanoTime);
  }

  Waiting(String what, long limitNanos, LongSupplier clock) {
    this.what = what;
    this.limitNanos = limitNanos;
    this.clock = clock;
    this.progressNanos = clock.getAsLong();
  }

  /** Restarts the time limit if less work remains than ever before. */
  public void reportRemaining(long work) {
    if (work < leastRemaining) {
      leastRemaining = work;
      progressNanos = clock.getAsLong();
    }
  }

  /** Waits for the condition, or fails with TIMED_OUT and a description of it. */
  public void until(BooleanSupplier condition) {
    until(condition, () -> "", "try again, or see 'leasefs status'");
  }

  /**
   * Like {@link #until(BooleanSupplier)}, with a custom error.
   *
   * @param soFar describes the progress so far
   */
  public void until(BooleanSupplier condition, Supplier<String> soFar, String hint) {
    if (!within(condition)) {
      throw new LeaseFsException(
          ErrorCode.TIMED_OUT, "timed out waiting for " + what + soFar.get(), hint);
    }
  }

  /** Waits for the condition. Returns false if the time limit expires. */
  public boolean within(BooleanSupplier condition) {
    return poll(condition::getAsBoolean, holds -> holds);
  }

  /** Reads a value until it is accepted or the time limit expires, and returns the last one. */
  public <T> T poll(Supplier<T> read, Predicate<T> accepted) {
    for (int pauses = 0; ; pauses++) {
      T value = read.get();
      if (accepted.test(value)
          || (limitNanos != 0 && clock.getAsLong() - progressNanos > limitNanos)) {
        return value;
      }
      try {
        TimeUnit.NANOSECONDS.sleep(PAUSES.pauseNanos(pauses));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new LeaseFsException(ErrorCode.TIMED_OUT, "interrupted while waiting for " + what);
      }
    }
  }
}
