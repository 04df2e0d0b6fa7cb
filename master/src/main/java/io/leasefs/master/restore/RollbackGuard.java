package io.leasefs.master.restore;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.cluster.LogWitness.Heard;
import io.leasefs.master.log.Operation.RaiseGeneration;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.LeaderCheck;
import io.leasefs.master.term.LeaderContext;
import io.leasefs.master.term.LogRollback;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the master read-only when its log has lost entries, as after restoring an old backup.
 * Otherwise it would reuse identifiers and delete replicas that only the lost entries describe.
 */
public final class RollbackGuard {
  private static final Logger logger = LoggerFactory.getLogger(RollbackGuard.class);

  private final LeaderContext context;
  private final Runnable onServingChanged;

  public RollbackGuard(LeaderContext context, Runnable onServingChanged) {
    this.context = context;
    this.onServingChanged = onServingChanged;
  }

  /** Compares the log with what chunkservers have seen. Call only after a barrier. */
  public void detect() {
    Optional<Heard> ahead = context.serving() ? context.witnessOfLostEntries() : Optional.empty();
    if (ahead.isEmpty()) {
      return;
    }
    LogRollback found =
        LogRollback.witnessed(
            ahead.get(),
            context.read(StateView::lastApplied),
            context.term(),
            context.clock.nanos());
    becomeReadOnly(found);
    onServingChanged.run();
  }

  /** Keeps a new leader from serving if its log was created from a backup. */
  public void checkRestored() {
    if (context.leadership.serving() && context.read(view -> view.restores().awaitsGeneration())) {
      becomeReadOnly(LogRollback.restored(context.clock.nanos()));
    }
  }

  private void becomeReadOnly(LogRollback rollback) {
    context.leadership.setRollback(rollback);
    LeaseFsException refusal = rollback.refusal();
    logger.error("{}: {}", refusal.getMessage(), refusal.hint());
  }

  /** Accepts the loss, once every lease from the lost entries must have expired. */
  public void raiseGeneration(CompletableFuture<Integer> answer) {
    LogRollback from = context.leadership.rollback().orElse(null);
    if (context.serving()) {
      LeaderCheck.refuse(
          context, answer, invalid("no log rollback was detected", "nothing has to be done"));
      return;
    }
    if (from == null) {
      answer.completeExceptionally(context.notServing());
      return;
    }
    long left =
        from.sinceNanos() + context.settings.terms().grantorValidityNanos() - context.clock.nanos();
    if (left > 0) {
      answer.completeExceptionally(
          new LeaseFsException(
              ErrorCode.BUSY,
              "leases granted by the lost log entries may be valid for another "
                  + (left / 1_000_000_000 + 1)
                  + " s",
              "try again after that"));
      return;
    }
    int generation = context.leadership.witness.nextGeneration(context.read(StateView::generation));
    context.proposeDuringRollback(
        new RaiseGeneration(generation, Math.max(1, context.clock.wallMillis())),
        (committed, failure) -> {
          if (committed == null) {
            answer.completeExceptionally(failure);
            return;
          }
          logger.warn("cluster generation raised generation={}", generation);
          context.leadership.clearRollback();
          onServingChanged.run();
          answer.complete(generation);
        });
  }
}
