package io.leasefs.master.log.ratis;

import io.leasefs.common.api.MastersApi.BackupStatus;
import io.leasefs.common.api.MastersApi.Vitals;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.master.log.Voters;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/** This master's own view of the group, read from Ratis. Thread-safe; never blocks. */
final class LocalMember {
  private record Configuration(
      RaftConfiguration source, Voters voters, Map<ServerId, ServerAddress> addresses) {}

  final ServerId id;
  final RaftServer.Division division;
  final Optional<Tls> tls;
  private final ReplicatedState state;
  private volatile @Nullable Configuration cached;
  private volatile String cluster = "";
  private volatile boolean rejoining;
  private volatile Vitals vitals = Vitals.UNKNOWN;
  private volatile LongSupplier wallMillis = () -> 0;
  private volatile BooleanSupplier eventsFail = () -> false;
  private volatile BackupStatus backups = BackupStatus.NONE;
  private volatile Optional<Endpoints> endpoints = Optional.empty();
  private volatile Optional<ServerAddress> admin = Optional.empty();

  LocalMember(
      ServerId id,
      RaftServer.Division division,
      ReplicatedState state,
      boolean rejoining,
      Optional<Tls> tls) {
    this.tls = tls;
    this.id = id;
    this.division = division;
    this.state = state;
    this.rejoining = rejoining;
  }

  void advertise(Endpoints listeners, ServerAddress adminAddress) {
    endpoints = Optional.of(listeners);
    admin = Optional.of(adminAddress);
  }

  void reportVitals(Vitals sampled) {
    vitals = sampled;
  }

  void reportClock(LongSupplier clock) {
    wallMillis = clock;
  }

  void reportEventFailure(BooleanSupplier fails) {
    eventsFail = fails;
  }

  BooleanSupplier eventsFail() {
    return eventsFail;
  }

  void reportBackups(BackupStatus status) {
    backups = status;
  }

  /** The newest configuration in the log, committed or not. */
  Voters voters() {
    return configuration().voters;
  }

  /** The Raft addresses that the log has for all voters. */
  Map<ServerId, ServerAddress> addresses() {
    return configuration().addresses;
  }

  boolean isAlone() {
    Map<ServerId, ServerAddress> members = addresses();
    return members.size() == 1 && members.containsKey(id);
  }

  long term() {
    return division.getInfo().getCurrentTerm();
  }

  /** Whether it leads this term and has applied the entries of all earlier ones. */
  boolean leads(long term) {
    return division.getInfo().isLeaderReady() && term() == term;
  }

  boolean leads() {
    return leads(term());
  }

  Optional<ServerId> leader() {
    return RatisOperationLog.server(division.getInfo().getLeaderId());
  }

  String cluster() {
    if (cluster.isEmpty()) {
      cluster = state.read(view -> view.clusterId().orElse(""));
    }
    return cluster;
  }

  FeatureLevel featureLevel() {
    return state.read(StateView::featureLevel);
  }

  boolean isOtherCluster(PeerStatus peer) {
    return !peer.cluster().isEmpty() && !cluster().isEmpty() && !peer.cluster().equals(cluster());
  }

  PeerStatus status(boolean withAddresses) {
    Configuration now = configuration();
    long applied = division.getInfo().getLastAppliedIndex();
    boolean settled = now.voters.previous().isEmpty() && applied >= now.source.getLogEntryIndex();
    boolean voting =
        now.addresses.containsKey(id)
            && division.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING;
    if (voting && settled) {
      rejoining = false;
    }
    PeerStatus.Phase waiting = rejoining ? PeerStatus.Phase.REJOINING : PeerStatus.Phase.JOINING;
    return new PeerStatus(
        id,
        cluster(),
        voting ? PeerStatus.Phase.VOTING : waiting,
        term(),
        division.getInfo().isFollower(),
        applied >= 0 || division.getRaftLog().getNextIndex() > 0,
        applied,
        withAddresses
            ? new PeerStatus.Addresses(
                settled && leads() ? now.addresses : Map.of(), endpoints, admin)
            : PeerStatus.Addresses.NONE,
        Release.CURRENT,
        backups,
        ((LogStateMachine) division.getStateMachine()).receivedBytes(),
        vitals,
        wallMillis.getAsLong());
  }

  @SuppressWarnings(
      "ReferenceEquality") // configurations are immutable, and every lookup comes here
  private Configuration configuration() {
    RaftConfiguration source = division.getRaftConf();
    Configuration known = cached;
    if (known == null || known.source != source) {
      Map<ServerId, ServerAddress> current = byName(source.getCurrentPeers());
      Map<ServerId, ServerAddress> previous = byName(source.getPreviousPeers());
      Map<ServerId, ServerAddress> all = new TreeMap<>(previous);
      all.putAll(current);
      known = new Configuration(source, new Voters(current.keySet(), previous.keySet()), all);
      cached = known;
    }
    return known;
  }

  private static Map<ServerId, ServerAddress> byName(Collection<RaftPeer> peers) {
    Map<ServerId, ServerAddress> addresses = new TreeMap<>();
    peers.forEach(peer ->
        addresses.put(
            new ServerId(peer.getId().toString()), ServerAddress.parse(peer.getAddress())));
    return addresses;
  }

  static List<RaftPeer> raftPeers(Map<ServerId, ServerAddress> addresses) {
    return addresses.entrySet().stream()
        .map(peer ->
            RaftPeer.newBuilder()
                .setId(peer.getKey().name())
                .setAddress(peer.getValue().toString())
                .build())
        .toList();
  }
}
