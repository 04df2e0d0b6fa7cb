package io.leasefs.client.meta;

import static io.leasefs.common.api.Clients.FIRST_ANNOUNCEMENT_NANOS;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.rpc.codec.ClientsCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.proto.v1.AnnounceRequest;
import io.leasefs.proto.v1.AnnounceResponse;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this client in the leader's list of clients. It announces the client shortly after the
 * router has found a leader, and then as often as that leader asks. A client that is closed sooner,
 * as a short command's is, sends nothing. Each answer tells the router the group's present masters,
 * and lets even an idle client find out that it is {@link MasterRouter#unusable}.
 *
 * <p>Thread-safe; never blocks.
 */
public final class Announcer {
  /** The pause after a failed announcement. */
  static final long RETRY_NANOS = 30_000_000_000L;

  /** Closing waits no longer than this, because the list corrects itself. */
  static final long CLOSING_NANOS = 200_000_000;

  private final ClientEdges edges;
  private final MasterRouter router;

  // Guarded by this.
  private Scheduler.@Nullable Cancellable timer;
  private long timerNanos;
  private boolean underWay;
  private boolean listed;
  private boolean closed;

  private Announcer(ClientEdges edges, MasterRouter router) {
    this.edges = edges;
    this.router = router;
  }

  /** Creates the announcer of a router that has sent nothing yet. */
  public static Announcer of(ClientEdges edges, MasterRouter router) {
    Announcer announcer = new Announcer(edges, router);
    router.whenLeaderFound(() -> announcer.announceWithin(FIRST_ANNOUNCEMENT_NANOS));
    return announcer;
  }

  /** Stops, and tells the leader so if it may list this client. The result never fails. */
  public CompletableFuture<?> close() {
    synchronized (this) {
      closed = true;
      if (timer != null) {
        timer.cancel();
      }
      if (!listed && !underWay) {
        return CompletableFuture.completedFuture(null);
      }
    }
    return router.askLeaderOnce(
        CLOSING_NANOS, master -> master.announce(announcement().setClosing(true).build()));
  }

  private synchronized void announceWithin(long nanos) {
    long due = edges.clock().nanos() + nanos;
    if (closed || underWay || (timer != null && timerNanos <= due)) {
      return;
    }
    if (timer != null) {
      timer.cancel();
    }
    timerNanos = due;
    timer = edges.scheduler().after(nanos, this::announce);
  }

  private void announce() {
    synchronized (this) {
      if (closed || underWay) {
        return;
      }
      timer = null;
      underWay = true;
    }
    Futures.onDone(
        router
            .askQuietly("announce the client", master -> master.announce(announcement().build()))
            .thenApply(this::accept),
        interval -> ended(true, Math.max(interval, FIRST_ANNOUNCEMENT_NANOS)),
        failure -> ended(false, RETRY_NANOS));
  }

  /** Returns the time until the next announcement. */
  private long accept(AnnounceResponse answer) {
    router.checkCluster(answer.getClusterId());
    router.learn(answer.getMastersList().stream().map(ProtoCodec::toModel).toList());
    return answer.getIntervalNanos();
  }

  private synchronized void ended(boolean answered, long nextNanos) {
    underWay = false;
    listed = answered;
    announceWithin(nextNanos);
  }

  private AnnounceRequest.Builder announcement() {
    return AnnounceRequest.newBuilder()
        .setClient(ClientKey.of(router.client()).value())
        .setDescription(ClientsCodec.toProto(router.description()));
  }
}
