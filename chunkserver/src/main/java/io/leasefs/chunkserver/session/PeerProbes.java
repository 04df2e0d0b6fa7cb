package io.leasefs.chunkserver.session;

import com.google.common.base.Throwables;
import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.common.api.Heartbeat.Observations;
import io.leasefs.common.api.Heartbeat.ProbeTarget;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Probes the peers that the master names, in step with the heartbeats. Thread-safe. */
final class PeerProbes {
  private static final long INTERVAL_NANOS = 3_000_000_000L;

  /** A probe without an answer counts as failed after this long. */
  private static final long TIMEOUT_NANOS = 9_000_000_000L;

  private record Probe(long sentNanos, CompletableFuture<Boolean> reached) {}

  private record Failures(long firstNanos, long lastNanos) {}

  private final Map<ServerId, Failures> failing = new HashMap<>();
  private final Map<ServerId, Probe> running = new TreeMap<>();
  private final ServerId self;
  private final PeerConnector peers;
  private final Clock clock;
  private final Executor executor;
  private volatile List<ProbeTarget> targets = List.of();
  private long nextRoundNanos = Long.MIN_VALUE;

  PeerProbes(ServerId self, PeerConnector peers, Clock clock, Executor executor) {
    this.executor = executor;
    this.self = self;
    this.peers = peers;
    this.clock = clock;
  }

  void setTargets(List<ProbeTarget> named) {
    targets = named;
  }

  /** Returns what the next heartbeat reports, and starts the probes that are due. */
  synchronized Observations observe() {
    long now = clock.nanos();
    List<ServerId> reached = new ArrayList<>();
    List<ServerId> notReached = new ArrayList<>();
    running.forEach((peer, probe) -> {
      if (probe.reached.isDone() || now - probe.sentNanos >= TIMEOUT_NANOS) {
        (probe.reached.getNow(false) ? reached : notReached).add(peer);
      }
    });
    reached.forEach(running::remove);
    notReached.forEach(running::remove);
    reached.forEach(failing::remove);
    failing.values().removeIf(run -> now - run.lastNanos > Observations.MAX_GAP_NANOS);
    notReached.removeIf(peer -> recordFailure(peer, now) < Observations.SUSTAINED_NANOS);
    // A new leader must not have to wait for the next probe to time out.
    running.keySet().stream().filter(this::keepsFailing).forEach(notReached::add);
    if (now >= nextRoundNanos) {
      nextRoundNanos = now + INTERVAL_NANOS;
      for (ProbeTarget target : targets) {
        running.computeIfAbsent(target.server(), _ -> new Probe(now, probe(target)));
      }
    }
    return new Observations(clock.wallMillis(), reached, notReached);
  }

  private boolean keepsFailing(ServerId peer) {
    Failures run = failing.get(peer);
    return run != null && run.lastNanos - run.firstNanos >= Observations.SUSTAINED_NANOS;
  }

  /** Returns for how long the peer has been failing. */
  private long recordFailure(ServerId peer, long now) {
    Failures run = failing.get(peer);
    long first = run == null ? now : run.firstNanos;
    failing.put(peer, new Failures(first, now));
    return now - first;
  }

  private CompletableFuture<Boolean> probe(ProbeTarget target) {
    return CompletableFuture.supplyAsync(
            () -> peers.connect(target.server(), target.address()), executor)
        .thenCompose(peer -> peer.probe(Optional.of(self)))
        .handle((_, failure) -> failure == null || isAnswer(failure));
  }

  /** A peer that is busy, or too old to know the call, has still been reached. */
  private static boolean isAnswer(Throwable failure) {
    return Throwables.getCausalChain(failure).stream()
        .anyMatch(cause ->
            cause instanceof LeaseFsException known
                && (known.reason() == ErrorReason.UNSUPPORTED || known.code() == ErrorCode.BUSY));
  }
}
