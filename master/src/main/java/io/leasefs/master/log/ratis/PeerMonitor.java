package io.leasefs.master.log.ratis;

import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.api.MastersApi.Vitals;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftPeerId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a link to each other master and remembers its latest status. Thread-safe. */
final class PeerMonitor implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(PeerMonitor.class);
  static final long POLL_MILLIS = 250;

  private final LocalMember self;
  private final StuckFollowers stuck;
  private final HostMonitor host;
  private final Map<ServerId, ServerAddress> addresses;
  private final Map<ServerId, Peer> peers = new ConcurrentHashMap<>();

  /** Sampled with the peers, so that the age of a sample does not count as lag. */
  private volatile long appliedAtPoll;

  private static final class Peer {
    final PeerLink link;
    volatile PeerStatus status;
    volatile long lastContactNanos = System.nanoTime();
    volatile boolean reachable;
    volatile boolean failed;

    Peer(ServerId id, PeerLink link) {
      this.link = link;
      status = PeerStatus.starting(id, PeerStatus.Phase.STARTING, /* hasLog= */ false);
    }
  }

  PeerMonitor(LocalMember self, Map<ServerId, ServerAddress> configured, StuckFollowers stuck) {
    this.stuck = stuck;
    this.self = self;
    this.host = new HostMonitor(self);
    this.addresses = new ConcurrentHashMap<>(configured);
  }

  /** Raft addresses of present and former masters. As in Ratis, the first one seen is kept. */
  Map<ServerId, ServerAddress> addresses() {
    self.addresses().forEach(addresses::putIfAbsent);
    return addresses;
  }

  ServerAddress address(ServerId id) {
    return Objects.requireNonNull(addresses().get(id));
  }

  PeerLink link(ServerId id) {
    return peer(id).link;
  }

  /** Whether the peer has closed or refused its connection, and has not answered since. */
  boolean isGone(ServerId id) {
    Peer peer = peers.get(id);
    return peer != null && peer.link.isClosedByPeer();
  }

  /** Whether the leader of this master's term has said that it is a follower now. */
  boolean hasSteppedDown(ServerId leader) {
    Peer peer = peers.get(leader);
    return peer != null && peer.status.follows() && peer.status.term() >= self.term();
  }

  private Peer peer(ServerId id) {
    return peers.computeIfAbsent(id, _ -> new Peer(id, new PeerLink(id, address(id), self.tls)));
  }

  /** Asks every peer for its status and passes on the answers. */
  void poll(Consumer<PeerStatus> listener) {
    stuck.sample(
        list(Endpoints::internal),
        id ->
            (id.equals(self.id) ? self.status(/* withAddresses= */ false) : peer(id).status)
                .receivedBytes());
    appliedAtPoll = self.status(/* withAddresses= */ false).appliedIndex();
    for (ServerId id : addresses().keySet()) {
      if (id.equals(self.id)) {
        continue;
      }
      Peer peer = peer(id);
      peer.link.expire(Duration.ofMillis(POLL_MILLIS));
      var _ =
          peer.link
              .ask(/* withAddresses= */ true)
              .whenComplete((status, failure) -> {
                if (failure != null) {
                  lost(peer, String.valueOf(failure.getMessage()));
                } else if (self.isOtherCluster(status)) {
                  lost(peer, id + " belongs to cluster " + status.cluster());
                } else {
                  heard(peer, status);
                  listener.accept(status);
                }
              });
    }
  }

  private static void lost(Peer peer, String why) {
    if (!peer.failed) {
      logger.warn("master unreachable reason=\"{}\"", why);
    }
    peer.reachable = false;
    peer.failed = true;
  }

  private void heard(Peer peer, PeerStatus status) {
    peer.status = status;
    peer.lastContactNanos = System.nanoTime();
    peer.reachable = true;
    if (peer.failed) {
      peer.failed = false;
      logger.info("master reachable master={}", status.id());
      // Ratis' own connection may be backing off for minutes, or lead to the peer's old IP address.
      Thread.startVirtualThread(() ->
          self.division
              .getRaftServer()
              .getServerRpc()
              .handleException(
                  RaftPeerId.valueOf(status.id().name()),
                  new IOException("the peer was unreachable"),
                  /* reconnect= */ true));
    }
  }

  /** The other members, each with its release unless it is unreachable. */
  Map<ServerId, Optional<Release>> releases() {
    Map<ServerId, Optional<Release>> releases = new TreeMap<>();
    for (ServerId id : self.addresses().keySet()) {
      releases.put(
          id,
          Optional.ofNullable(peers.get(id))
              .filter(peer -> peer.reachable)
              .map(peer -> peer.status.release()));
    }
    releases.remove(self.id);
    return releases;
  }

  /** What the wall clocks of the reachable peers show now. */
  Map<ServerId, Long> wallMillis() {
    Map<ServerId, Long> clocks = lastWallMillis();
    clocks.keySet().removeIf(id -> !peer(id).reachable);
    return clocks;
  }

  /** What the wall clock of each peer shows now, unless it has been set since its last answer. */
  Map<ServerId, Long> lastWallMillis() {
    Map<ServerId, Long> clocks = new TreeMap<>();
    peers.forEach((id, peer) -> {
      if (peer.status.wallMillis() != 0) {
        clocks.put(
            id, peer.status.wallMillis() + (System.nanoTime() - peer.lastContactNanos) / 1_000_000);
      }
    });
    return clocks;
  }

  /** The masters that can vote now. */
  Set<ServerId> up() {
    return list(Endpoints::internal).stream()
        .filter(MasterStatus::isUp)
        .map(MasterStatus::id)
        .collect(Collectors.toSet());
  }

  /** All members, and the running masters that wait to become one. */
  List<MasterStatus> list(Function<Endpoints, ServerAddress> side) {
    long newest =
        peers.values().stream()
            .mapToLong(peer -> peer.status.appliedIndex())
            .reduce(appliedAtPoll, Math::max);
    List<MasterStatus> masters = new ArrayList<>();
    for (ServerId id : new TreeSet<>(addresses().keySet())) {
      Peer peer = id.equals(self.id) ? null : peer(id);
      boolean reachable = peer == null || peer.reachable;
      if (reachable || self.addresses().containsKey(id)) {
        PeerStatus status = peer == null ? self.status(/* withAddresses= */ true) : peer.status;
        masters.add(
            new MasterStatus(
                id,
                reachable ? state(status) : MasterState.UNREACHABLE,
                status.addresses().endpoints().map(side),
                status.addresses().admin(),
                address(id),
                status.term(),
                status.appliedIndex(),
                Math.max(0, newest - status.appliedIndex()),
                peer == null ? 0 : System.nanoTime() - peer.lastContactNanos,
                reachable ? status.release() : Release.UNKNOWN,
                reachable && stuck.contains(id),
                status.backups(),
                reachable ? status.vitals() : Vitals.UNKNOWN));
      }
    }
    return masters;
  }

  private MasterState state(PeerStatus status) {
    if (status.phase() != PeerStatus.Phase.VOTING
        || (self.leads() && !self.addresses().containsKey(status.id()))) {
      return MasterState.JOINING;
    }
    boolean leads =
        self.leader().map(status.id()::equals).orElse(!status.addresses().members().isEmpty());
    return leads ? MasterState.LEADER : MasterState.FOLLOWER;
  }

  @Override
  public void close() {
    host.close();
    peers.values().forEach(peer -> peer.link.close());
  }
}
