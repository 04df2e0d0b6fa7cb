package io.leasefs.common.peer;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ProbeAnswer;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a process's waits for chunkservers that have failed. All requests to one server share one
 * {@link PeerLiveness}, so whatever arrives for one of them shows that the others are only queued.
 * A server is probed only while something waits for it. Thread-safe; never blocks.
 */
public final class FailureDetector {
  private static final Logger log = LoggerFactory.getLogger(FailureDetector.class);

  private static final long TICK_NANOS = 1_000_000_000L / PeerLiveness.TICKS_PER_SECOND;

  /** A request without any progress for this long fails even if its server reports no fault. */
  public static final long MAX_WAIT_NANOS = PeerLiveness.MAX_WAIT_TICKS * TICK_NANOS;

  /** Above this many servers, those that nothing waits for are forgotten. */
  private static final int MAX_PEERS = 4_096;

  /** A chain stands still until its failed member is reported. */
  private static final int SERVER_ROUND_TRIPS = 2;

  /**
   * No failover waits for a client's verdict, so it allows for three retransmissions on a full
   * link.
   */
  private static final int CLIENT_ROUND_TRIPS = 8;

  private final Scheduler scheduler;
  private final Optional<ServerId> self;
  private final Function<ServerAddress, @Nullable WaitTimer> timers;

  // This object's lock guards these, and the fields of all peers and watches.
  private final Map<ServerAddress, Peer> peers = new HashMap<>();
  private final Set<Peer> active = new LinkedHashSet<>();

  /** Creates the detector of this chunkserver, or of a client if {@code self} is empty. */
  public FailureDetector(Scheduler scheduler, Optional<ServerId> self) {
    this(scheduler, self, address -> null);
  }

  /** Also times each unanswered request with its server's timer. */
  public FailureDetector(
      Scheduler scheduler,
      Optional<ServerId> self,
      Function<ServerAddress, @Nullable WaitTimer> timers) {
    this.timers = timers;
    this.scheduler = scheduler;
    this.self = self;
  }

  /** Returns a view whose data calls and frame streams end with a timeout if the server fails. */
  public ChunkApi monitor(ServerAddress address, ChunkApi server) {
    return new MonitoredChunkServer(this, address, server);
  }

  /**
   * Creates a watch that waits for nothing yet.
   *
   * @param failed called at most once, with the reason, on the scheduler's thread
   */
  public Watch watch(ServerAddress address, ChunkApi server, Consumer<String> failed) {
    return new Watch(address, server, failed);
  }

  /**
   * Probes a server that may be needed soon, so that a later wait need not allow for a first
   * connection.
   */
  public void greet(ServerAddress address, ChunkApi server) {
    Peer peer;
    long now;
    synchronized (this) {
      peer = peer(address);
      now = peer.liveness.now();
    }
    peer.probe(server, now);
  }

  private Peer peer(ServerAddress address) {
    if (peers.size() > MAX_PEERS + active.size()) {
      peers.values().retainAll(active);
    }
    return peers.computeIfAbsent(address, unused -> new Peer());
  }

  private void activate(Peer peer) {
    if (active.isEmpty()) {
      scheduler.after(TICK_NANOS, this::tick);
    }
    active.add(peer);
  }

  private void tick() {
    List<Runnable> actions = new ArrayList<>();
    synchronized (this) {
      active.removeIf(peer -> !peer.tick(actions));
      if (!active.isEmpty()) {
        scheduler.after(TICK_NANOS, this::tick);
      }
    }
    actions.forEach(Runnable::run);
  }

  /** A server that refuses a probe is alive. */
  private static boolean isRefusal(Throwable failure) {
    return Causes.unwrap(failure) instanceof LeaseFsException known
        && known.code().reaction() != ErrorCode.Reaction.RETRY;
  }

  private final class Peer {
    final PeerLiveness liveness =
        new PeerLiveness(self.isPresent() ? SERVER_ROUND_TRIPS : CLIENT_ROUND_TRIPS);
    final Set<Watch> watches = new LinkedHashSet<>();
    long receivedBytes;

    /** Returns false if this peer needs no more ticks. */
    boolean tick(List<Runnable> actions) {
      watches.removeIf(watch -> !watch.isWaiting(liveness.now()));
      if (watches.isEmpty()) {
        return liveness.idleTick();
      }
      ChunkApi server = watches.iterator().next().server;
      long received = server.receivedBytes();
      if (received != receivedBytes) {
        receivedBytes = received;
        liveness.heard();
      }
      boolean silent = liveness.tick();
      long now = liveness.now();
      long oldest = now;
      for (Watch watch : List.copyOf(watches)) {
        String reason = silent ? "does not answer" : liveness.stall(watch.progressAt);
        if (reason != null) {
          log.debug("wait ended peer={} why=\"{}\"", watch.address, reason);
          watch.close();
          actions.add(() -> watch.failed.accept(watch.address + " " + reason));
        }
        oldest = Math.min(oldest, watch.progressAt);
      }
      if (liveness.takeProbe(oldest)) {
        actions.add(() -> probe(server, now));
      }
      return true;
    }

    private void probe(ChunkApi server, long sentAt) {
      var unused =
          server
              .probe(self)
              .whenComplete((answer, failure) -> {
                if (failure == null || isRefusal(failure)) {
                  synchronized (FailureDetector.this) {
                    liveness.probeAnswered(sentAt, failure == null ? answer : ProbeAnswer.UNKNOWN);
                    activate(this); // Lets the measured round trip decay.
                  }
                }
              });
    }
  }

  /** One call's or stream's wait for a server. */
  public final class Watch {
    private final ServerAddress address;
    private final ChunkApi server;
    private final Consumer<String> failed;
    private @Nullable Peer peer;
    private @Nullable WaitTimer timer;
    private int unanswered;
    private long waitsUntil;
    private long progressAt;
    private boolean closed;

    private Watch(ServerAddress address, ChunkApi server, Consumer<String> failed) {
      this.address = address;
      this.server = server;
      this.failed = failed;
    }

    /** Waits until the matching call of {@link #answered}. */
    public void requested() {
      synchronized (FailureDetector.this) {
        if (unanswered++ == 0 && !closed) {
          timer = timers.apply(address);
        }
        if (timer != null) {
          timer.begin();
        }
        waitFor(0);
      }
    }

    /** Waits for this long, for messages that are not answered one by one. */
    public void waitFor(long nanos) {
      synchronized (FailureDetector.this) {
        if (closed) {
          return;
        }
        if (peer == null || !peer.watches.contains(this)) {
          peer = peer(address);
          activate(peer);
          peer.watches.add(this);
          progressAt = peer.liveness.now();
        }
        waitsUntil = peer.liveness.now() + nanos / TICK_NANOS;
      }
    }

    /** Records a message for this call or stream. */
    public void progressed() {
      synchronized (FailureDetector.this) {
        if (peer != null) {
          peer.liveness.heard();
          progressAt = peer.liveness.now();
        }
      }
    }

    /** Records the answer to one request. */
    public void answered() {
      synchronized (FailureDetector.this) {
        if (timer != null && unanswered > 0) {
          timer.end();
        }
        unanswered = Math.max(0, unanswered - 1);
        progressed();
      }
    }

    /** Ends the wait for good. */
    public void close() {
      synchronized (FailureDetector.this) {
        closed = true;
        for (int i = 0; timer != null && i < unanswered; i++) {
          timer.end();
        }
        timer = null;
        if (peer != null) {
          peer.watches.remove(this);
        }
      }
    }

    private boolean isWaiting(long now) {
      return unanswered > 0 || now < waitsUntil;
    }
  }
}
