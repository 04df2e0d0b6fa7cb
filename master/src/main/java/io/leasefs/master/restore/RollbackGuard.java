package io.leasefs.master.restore;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.cluster.LogWitness.Heard;
import io.leasefs.master.log.Operation.RaiseGeneration;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.LeaderCheck;
import io.leasefs.master.term.Leadership;
import io.leasefs.master.term.LogRollback;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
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

  private final ControlSettings settings;
  private final Clock clock;
  private final Term term;
  private final Leadership leadership;
  private final StateReads metadata;
  private final Proposer log;
  private final LeaderCheck leaderCheck;
  private final Runnable onServingChanged;

  public RollbackGuard(
      TermContext context,
      Leadership leadership,
      Proposer log,
      LeaderCheck leaderCheck,
      Runnable onServingChanged) {
    this.settings = context.settings();
    this.clock = context.clock();
    this.term = context.term();
    this.leadership = leadership;
    this.metadata = context.metadata();
    this.log = log;
    this.leaderCheck = leaderCheck;
    this.onServingChanged = onServingChanged;
  }

  /** Compares the log with what chunkservers have seen. Call only after a barrier. */
  public void detect() {
    Optional<Heard> ahead = term.serving() ? term.witnessOfLostEntries() : Optional.empty();
    if (ahead.isEmpty()) {
      return;
    }
    LogRollback found =
        LogRollback.witnessed(
            ahead.get(),
            metadata.read(StateView::lastApplied),
            term.withGeneration(),
            clock.nanos());
    becomeReadOnly(found);
    onServingChanged.run();
  }

  /** Keeps a new leader from serving if its log was created from a backup. */
  public void checkRestored() {
    if (leadership.serving() && metadata.read(view -> view.restores().awaitsGeneration())) {
      becomeReadOnly(LogRollback.restored(clock.nanos()));
    }
  }

  private void becomeReadOnly(LogRollback rollback) {
    leadership.setRollback(rollback);
    LeaseFsException refusal = rollback.refusal();
    logger.error("{}: {}", refusal.getMessage(), refusal.hint());
  }

  /** Accepts the loss, once every lease from the lost entries must have expired. */
  public void raiseGeneration(CompletableFuture<Integer> answer) {
    LogRollback from = leadership.rollback().orElse(null);
    if (term.serving()) {
      leaderCheck.refuse(answer, invalid("no log rollback was detected", "nothing has to be done"));
      return;
    }
    if (from == null) {
      answer.completeExceptionally(term.notServing());
      return;
    }
    long left = from.sinceNanos() + settings.terms().grantorValidityNanos() - clock.nanos();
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
    int generation = leadership.witness.nextGeneration(metadata.read(StateView::generation));
    log.proposeDuringRollback(
        new RaiseGeneration(generation, Math.max(1, clock.wallMillis())),
        (committed, failure) -> {
          if (committed == null) {
            answer.completeExceptionally(failure);
            return;
          }
          logger.warn("cluster generation raised generation={}", generation);
          leadership.clearRollback();
          onServingChanged.run();
          answer.complete(generation);
        });
  }
}
