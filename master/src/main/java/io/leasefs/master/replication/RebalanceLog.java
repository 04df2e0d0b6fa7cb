package io.leasefs.master.replication;

import io.leasefs.common.api.Rebalance;
import io.leasefs.common.edge.Clock;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Records a rebalance in the log, and continues the one that an earlier leader has recorded. The
 * settings suffice, because the progress follows from where the replicas are. Control loop only.
 */
public final class RebalanceLog {
  /** The report is sent once the change is logged, so that no leader continues a stopped run. */
  public record Answer(Rebalance.Report report, CompletableFuture<Void> logged) {}

  /** A run that ends sooner is not logged. */
  private static final long SHORT_RUN_NANOS = 30_000_000_000L;

  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final Rebalancer rebalancer;

  private boolean resumed;
  private long lastIdleNanos;

  /** Whether the log may have a run. From then on, every change is logged at once. */
  private boolean logging;

  private Optional<Rebalance.Settings> proposed = Optional.empty();
  private CompletableFuture<Void> proposal = CompletableFuture.completedFuture(null);

  public RebalanceLog(TermContext context, Proposer log, Rebalancer rebalancer) {
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.rebalancer = rebalancer;
    lastIdleNanos = term.startNanos();
  }

  public Answer handle(Rebalance.Request request) {
    resume();
    Rebalance.Report report = rebalancer.handle(request);
    if (request.action() == Rebalance.Action.STATUS) {
      return new Answer(report, CompletableFuture.completedFuture(null));
    }
    record();
    return new Answer(report, proposal);
  }

  public void tick() {
    resume();
    record();
  }

  private void resume() {
    if (resumed) {
      return;
    }
    resumed = true;
    proposed = metadata.read(StateView::rebalance);
    logging = proposed.isPresent();
    proposed.ifPresent(run ->
        rebalancer.handle(
            new Rebalance.Request(
                Rebalance.Action.START, run.thresholdPercent(), run.bytesPerSecond())));
  }

  private void record() {
    Optional<Rebalance.Settings> running = rebalancer.running();
    if (running.isEmpty()) {
      lastIdleNanos = clock.nanos();
    } else if (clock.nanos() - lastIdleNanos >= SHORT_RUN_NANOS) {
      logging = true;
    }
    if (logging && (!running.equals(proposed) || proposal.isCompletedExceptionally())) {
      proposed = running;
      CompletableFuture<Void> done = new CompletableFuture<>();
      log.proposeFor(
          done, new Operation.RecordRebalance(term.number(), running), _ -> done.complete(null));
      proposal = done;
    }
  }
}
