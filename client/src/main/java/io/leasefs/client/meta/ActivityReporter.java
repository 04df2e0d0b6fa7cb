package io.leasefs.client.meta;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.MasterApi;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Sends the reports that no renewal carries, such as those of a client that only reads. A report is
 * not retried, and an idle client has no timer. Thread-safe; never blocks.
 */
public final class ActivityReporter {
  /** How long a closing client waits for the answer to its last report. */
  private static final long CLOSING_NANOS = 200_000_000L;

  private final ClientEdges edges;
  private final MasterRouter router;
  private final ActivityMeter meter;
  private final AtomicBoolean scheduled = new AtomicBoolean();

  private volatile boolean closed;

  public ActivityReporter(ClientEdges edges, MasterRouter router) {
    this.edges = edges;
    this.router = router;
    this.meter = edges.activity();
  }

  public void start() {
    meter.whenActive(this::schedule);
  }

  /** Sends the last report, if there is one. The future ends soon, and never fails. */
  public CompletableFuture<?> close() {
    closed = true;
    return meter
        .takeLast()
        .<CompletableFuture<?>>map(report -> router.askLeaderOnce(CLOSING_NANOS, call(report)))
        .orElseGet(() -> CompletableFuture.completedFuture(true));
  }

  private void schedule() {
    if (!closed && !scheduled.getAndSet(true)) {
      edges.scheduler().after(ActivityReport.INTERVAL_NANOS, this::tick);
    }
  }

  private void tick() {
    if (!closed) {
      meter.takeUnlessRenewing().ifPresent(this::send);
    }
    scheduled.set(false);
    if (meter.isActive()) {
      schedule();
    }
  }

  /** A reader may not have needed a master since the leader changed, so the others are tried. */
  private void send(ActivityReport report) {
    long limit = ActivityReport.INTERVAL_NANOS / 2;
    Futures.ignore(
        router
            .askLeaderOnce(limit, call(report))
            .thenAccept(answer -> {
              if (answer.isEmpty() && !closed) {
                Futures.ignore(router.askOthers(limit, call(report)));
              }
            }));
  }

  private Function<MasterApi, CompletableFuture<Boolean>> call(ActivityReport report) {
    return master -> master.reportActivity(router.client(), report).thenApply(done -> true);
  }
}
