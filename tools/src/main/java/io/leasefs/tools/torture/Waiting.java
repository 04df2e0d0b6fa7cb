package io.leasefs.tools.torture;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.tools.torture.Reply.Outcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Bounded waits for a cluster that may have faults. */
final class Waiting {
  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration RETRY_LIMIT = Duration.ofSeconds(90);

  /** Longer than a mount waits for an exclusive writer that has died. */
  private static final Duration CALL_LIMIT = Duration.ofSeconds(150);

  private Waiting() {}

  /**
   * Waits for another process, and throws the future's unchecked failure.
   *
   * @throws Violation if that takes too long
   */
  static <T> T result(CompletableFuture<T> future, String what) {
    try {
      return Uninterruptibles.getUninterruptibly(future, CALL_LIMIT);
    } catch (TimeoutException e) {
      throw new Violation(what + " did not end within " + CALL_LIMIT.toSeconds() + " s");
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
  }

  /** Returns whether the condition became true within the limit. */
  static boolean until(Duration limit, BooleanSupplier condition) throws InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        return false;
      }
      Thread.sleep(POLL);
    }
    return true;
  }

  /** Throws TIMED_OUT, so that the step is repeated, unless the condition becomes true in time. */
  static void require(Duration limit, BooleanSupplier condition, String otherwise)
      throws InterruptedException {
    if (!until(limit, condition)) {
      throw new LeaseFsException(ErrorCode.TIMED_OUT, otherwise);
    }
  }

  /**
   * Repeats an idempotent request while it fails with temporary errors.
   *
   * @throws Violation if it does not succeed in time, or fails with another error
   */
  static <T> T retry(Supplier<T> request) throws InterruptedException {
    return retry(request, System::nanoTime);
  }

  /** Like {@link #retry(Supplier)}. Returns false if the request fails with a tolerated code. */
  static boolean retryRun(Runnable request, ErrorCode... tolerated) throws InterruptedException {
    return retry(() -> Tolerated.run(request, tolerated));
  }

  /** Like {@link #retry(Supplier)}, with the limit measured on another clock. */
  static <T> T retry(Supplier<T> request, LongSupplier nanos) throws InterruptedException {
    long deadline = nanos.getAsLong() + RETRY_LIMIT.toNanos();
    while (true) {
      try {
        return request.get();
      } catch (LeaseFsException e) {
        String error = e.code() + " (" + e.getMessage() + ")";
        Violation.unless(Outcome.of(e.code()).isTemporary(), "unexpected " + error);
        Violation.unless(
            nanos.getAsLong() - deadline < 0,
            "still " + error + " after " + RETRY_LIMIT.toSeconds() + " s");
      }
      Thread.sleep(POLL);
    }
  }
}
