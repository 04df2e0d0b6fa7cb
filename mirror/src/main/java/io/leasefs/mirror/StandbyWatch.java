package io.leasefs.mirror;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.error.LeaseFsException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Looks for {@link Gaps} in the last round, so that a loss is reported before the next one. */
final class StandbyWatch {
  /** A search may walk a damaged tree. It then gets a tenth of the time. */
  private static final int PAUSE_FACTOR = 9;

  private final Attempt attempt;
  private final Side standby;
  private final Reporter reporter;
  private volatile long dueNanos;

  StandbyWatch(Attempt attempt, Side standby, Reporter reporter) {
    this.attempt = attempt;
    this.standby = standby;
    this.reporter = reporter;
    this.dueNanos = attempt.now();
  }

  /** One call at a time. It does not fail. */
  CompletableFuture<Void> checkIfDue() {
    long begun = attempt.now();
    if (begun - dueNanos < 0) {
      return Futures.done();
    }
    State state = standby.state();
    BooleanSupplier isCurrent =
        () ->
            standby.state().lastRound().equals(state.lastRound())
                && standby.state().gaps().equals(state.gaps());
    return standby
        .site
        .gaps(state, path -> reporter.standbyCannotRead(path, isCurrent))
        .thenApply(reporter::describe)
        .exceptionally(thrown -> describe(Futures.failureOf(thrown)))
        .thenAccept(text -> {
          long pause =
              Math.min(PAUSE_FACTOR * (attempt.now() - begun), state.settings().intervalNanos());
          dueNanos = attempt.now() + pause;
          reporter.standbyChecked(text, isCurrent);
        });
  }

  private static String describe(LeaseFsException failure) {
    return "the standby's files cannot be checked: " + failure.getMessage();
  }
}
