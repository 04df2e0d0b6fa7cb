package io.leasefs.master.term;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The result of a request that may take longer than a client waits, shared by all its attempts.
 * While the work advances, each attempt is told so after a second. The client then starts its
 * timeout again and sends the next attempt. Control loop only.
 */
public final class LongRequest<T> extends CompletableFuture<T> {
  /** A client tries another master after 1.5 s of silence. */
  private static final long REPORT_NANOS = 1_000_000_000L;

  /** Several times the longest pause between two attempts of a client. */
  static final long ABANDONED_NANOS = 5_000_000_000L;

  private record Attempt<T>(CompletableFuture<T> reply, long arrivedNanos) {}

  private final List<Attempt<T>> attempts = new ArrayList<>();
  private final Clock clock;
  private final String what;
  private long wantedNanos;

  /**
   * @param what names the work in the report of progress
   */
  public LongRequest(Clock clock, String what) {
    this.clock = clock;
    this.what = what;
    wantedNanos = clock.nanos();
  }

  /** Gives an attempt the result, or a report of progress if that is due first. */
  public void answer(CompletableFuture<T> reply) {
    attempts.removeIf(attempt -> attempt.reply.isDone());
    attempts.add(new Attempt<>(reply, clock.nanos()));
    var _ =
        whenComplete((value, failure) -> {
          var _ = failure == null ? reply.complete(value) : reply.completeExceptionally(failure);
        });
  }

  /** Call it after each step of the work. */
  public void advanced() {
    long now = clock.nanos();
    attempts.removeIf(attempt -> attempt.reply.isDone());
    if (!attempts.isEmpty()) {
      wantedNanos = now;
    }
    for (Attempt<T> attempt : List.copyOf(attempts)) {
      if (now - attempt.arrivedNanos >= REPORT_NANOS) {
        attempt.reply.completeExceptionally(
            new LeaseFsException(
                ErrorCode.TIMED_OUT, ErrorReason.WAITING_FOR_COPY, what + " is in progress"));
      }
    }
  }

  /** Whether no attempt has waited for the result for a while. */
  boolean isAbandoned() {
    return !isAwaited() && clock.nanos() - wantedNanos >= ABANDONED_NANOS;
  }

  /** Whether an attempt is waiting for the result, or has received it. */
  boolean isAwaited() {
    return attempts.stream().anyMatch(attempt -> !attempt.reply.isCompletedExceptionally());
  }
}
