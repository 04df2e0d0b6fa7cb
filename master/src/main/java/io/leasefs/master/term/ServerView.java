package io.leasefs.master.term;

import com.google.common.collect.Lists;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.MaintenanceTimers;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.cluster.SlowServers;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.lease.Reconfiguration;
import io.leasefs.master.placement.RackSizes;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.HostIndex;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The chunkservers as the components of a leader see them. {@link #status} says what a server may
 * be used for. Control loop only, except {@link #slowServers}.
 */
public final class ServerView implements Reconfiguration.Servers {
  /** A summary of all servers, which is computed again only after one has come, gone or changed. */
  private static final class Summary<T> {
    private final Supplier<T> compute;
    private @Nullable T value;
    private long version;

    Summary(Supplier<T> compute) {
      this.compute = compute;
    }

    T get(long currentVersion) {
      if (value == null || version != currentVersion) {
        version = currentVersion;
        value = compute.get();
      }
      return value;
    }
  }

  private final Summary<Integer> draining = new Summary<>(this::countDraining);
  private final Summary<RackSizes> rackSizes = new Summary<>(this::measureRacks);
  private final Summary<List<Server>> unconnected = new Summary<>(this::findUnconnected);
  private final Summary<Deque<Server>> owingDiskReport =
      new Summary<>(() -> new ArrayDeque<>(where(ServerStatus::owesDiskReport)));
  private final Summary<HostIndex> hosts =
      new Summary<>(() -> new HostIndex(Lists.transform(all(), Server::logged)));
  private final MaintenanceTimers maintenance = new MaintenanceTimers();
  private final Map<ServerId, Integer> leaseCounts = new HashMap<>();
  private final ServerRegistry registry;
  private final ReplicaMap replicas;
  private final StateReads state;
  private final Clock clock;
  private final PauseDetector pauses;
  private final ServerStatus.Sources sources;

  /** Where {@link #countUpTo} begins, so that it does not pass the same dead servers each time. */
  private int firstCounted;

  public ServerView(
      ServerRegistry registry,
      ReplicaMap replicas,
      LeaseTable leases,
      SlowServers slowServers,
      PauseDetector pauses,
      StateReads state,
      Clock clock,
      LeaseTerms terms) {
    this.registry = registry;
    this.replicas = replicas;
    this.state = state;
    this.clock = clock;
    this.pauses = pauses;
    this.sources =
        new ServerStatus.Sources(
            clock::nanos,
            session -> leases.knows(session) && !leases.isEnding(session),
            now -> terms.evidenceNanos() + pauses.excusedNanos(now),
            maintenance,
            slowServers);
  }

  /** Updates the servers and their maintenance periods from the log. */
  public void sync() {
    registry.syncAll(state.read(StateView::servers), clock.nanos());
    maintenance.sync(state.read(StateView::maintenance), clock.wallMillis(), clock.nanos());
  }

  /** Records that the server's heartbeat stream has ended. */
  public void disconnected(ServerId server) {
    long now = clock.nanos();
    registry.disconnected(server, pauses.excusedNanos(now) > 0, now);
  }

  /** Corrects the maintenance periods by the Unix time on which most servers agree. */
  public void confirmMaintenance(long majorityMillis) {
    maintenance.confirm(majorityMillis, clock.nanos());
  }

  @Override
  public ServerStatus status(ServerId server) {
    return new ServerStatus(registry.find(server), sources);
  }

  public ServerStatus status(Server server) {
    return new ServerStatus(server, sources);
  }

  public @Nullable Server find(ServerId server) {
    return registry.find(server);
  }

  /** Ordered by id. */
  public List<Server> all() {
    return registry.all();
  }

  /** The servers for which the answer is yes, ordered by id. */
  public List<Server> where(Predicate<ServerStatus> question) {
    return registry.all().stream().filter(server -> question.test(status(server))).toList();
  }

  /** Whether the answer is yes for some server. */
  public boolean any(Predicate<ServerStatus> question) {
    for (Server server : registry.all()) {
      if (question.test(status(server))) {
        return true;
      }
    }
    return false;
  }

  /** The number of servers for which the answer is yes, or the limit if there are more. */
  public int countUpTo(int limit, Predicate<ServerStatus> question) {
    List<Server> all = registry.all();
    int start = firstCounted;
    int count = 0;
    for (int i = 0; i < all.size() && count < limit; i++) {
      int position = (start + i) % all.size();
      if (question.test(status(all.get(position))) && ++count == 1) {
        firstCounted = position;
      }
    }
    return count;
  }

  public int drainingCount() {
    return draining.get(registry.version());
  }

  /** The servers that are alive and not draining. One may count until its death is logged. */
  public int inServiceCount() {
    return rackSizes().servers();
  }

  public RackSizes rackSizes() {
    return rackSizes.get(registry.version());
  }

  public HostIndex hosts() {
    return hosts.get(registry.version());
  }

  /** Whether a server may be missing only because this master has just started or resumed. */
  public boolean areReconnecting(boolean masterResumed) {
    return unconnected.get(registry.version()).stream()
        .anyMatch(one -> status(one).isReconnecting(masterResumed));
  }

  /** The number of servers that owe a disk report, or the limit if there are more. */
  public int countOwingDiskReport(int limit) {
    Iterator<Server> owing = owingDiskReport.get(registry.version()).iterator();
    int count = 0;
    while (count < limit && owing.hasNext()) {
      if (status(owing.next()).owesDiskReport()) {
        count++;
      } else {
        owing.remove();
      }
    }
    return count;
  }

  private int countDraining() {
    return where(ServerStatus::isDraining).size();
  }

  private RackSizes measureRacks() {
    return new RackSizes(Lists.transform(where(ServerStatus::occupiesRack), Server::rack));
  }

  private List<Server> findUnconnected() {
    return where(status -> status.isReconnecting(/* masterResumed= */ true));
  }

  /** The servers that readers should try last. Any thread. */
  public Set<ServerId> slowServers() {
    return sources.slowServers().all();
  }

  @Override
  public Optional<SessionId> session(ServerId server) {
    return status(server).session();
  }

  @Override
  public Optional<Long> incarnation(ServerId server) {
    Server known = registry.find(server);
    return known != null && status(known).isAlive()
        ? Optional.of(known.incarnation())
        : Optional.empty();
  }

  @Override
  public String rack(ServerId server) {
    Server known = registry.find(server);
    return known == null ? "" : known.rack();
  }

  @Override
  public ServerAddress address(ServerId server) {
    Server known = registry.find(server);
    if (known == null) {
      throw new IllegalStateException("no such server: " + server);
    }
    return known.endpoints().internal();
  }

  @Override
  public int leases(ServerId server) {
    return leaseCounts.getOrDefault(server, 0);
  }

  /** Records a client's report of a failed write, unless the server is known to be down. */
  public void clientComplained(ServerId about) {
    Server server = registry.find(about);
    if (server != null && status(server).isResponsive()) {
      server.complaints().add(clock.nanos());
    }
  }

  /** Adjusts the number of leases that the log gives a server. */
  public void countLeases(ServerId server, int difference) {
    leaseCounts.merge(server, difference, Integer::sum);
  }

  /** Whether the copy or block repair of this replica makes progress. */
  public boolean isCopying(ChunkHandle chunk, Member target) {
    return status(target.server()).isResponsive()
        && registry.isCopying(target.server(), replicas.diskOf(chunk, target), chunk);
  }

  /** Whether the replica has to leave its server, because that or its disk is being drained. */
  public boolean isLeaving(ChunkEntry entry, Member member) {
    Server server = registry.find(member.server());
    return server == null
        || status(server).isDraining()
        || (entry.isSealed()
            && !server.blockedDrains().isEmpty()
            && server.blockedDrains().contains(replicas.diskOf(entry.handle(), member)));
  }

  /** Whether the server cannot move the remaining replicas of this disk to its other disks. */
  public boolean isDrainBlocked(ServerId id, DiskId disk) {
    Server server = registry.find(id);
    return server != null && server.blockedDrains().contains(disk);
  }

  /** How a coded chunk can be computed from the servers that answer. */
  public Optional<Erasure.Reconstruction> reconstruction(ChunkHandle member) {
    return state.read(
        view -> view.stripes().reconstruction(member, id -> !status(id).mayServeAsSource()));
  }
}
