package io.leasefs.tools.bench.scale;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.session.ServerEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Real masters with synthetic chunkservers and clients on one {@link Timeline}. Time passes only in
 * the methods that wait. They fail as soon as a lease or session is lost, except those of a server
 * that was killed.
 */
final class SimulatedCluster {
  private static final int MIN_RACKS = 5;
  private static final int SERVERS_PER_RACK = 40;
  private static final int DISKS = 12;
  private static final Duration POLL = Duration.ofMillis(250);
  private static final Duration LIMIT = Duration.ofMinutes(20);

  /** The number of requests that {@link #awaitAll} keeps in flight. */
  private static final int CONCURRENCY = 50;

  final Timeline time;
  final SyntheticServers servers;
  final InMemoryNetwork network;
  private final InMemoryGroup group;
  private final SyntheticClient operator;
  private final SplittableRandom random = new SplittableRandom(1);
  private final Set<ServerId> killed = new HashSet<>();
  private final Set<SessionId> killedSessions = new HashSet<>();
  private final List<String> losses = new ArrayList<>();

  /** Starts an empty cluster. The servers start over one second, which spreads their heartbeats. */
  SimulatedCluster(int masters, int serverCount, TaskMeter meter) {
    time = new Timeline(meter);
    group = new InMemoryGroup(time, masters, this::recorded, this::applied);
    network = new InMemoryNetwork(time, group);
    servers = new SyntheticServers(time::nanos, time, group.addresses());
    operator = newClient();
    await(operator.ask(master -> master.stat(FilePath.ROOT)));
    int racks = Math.max(MIN_RACKS, serverCount / SERVERS_PER_RACK);
    for (int i = 0; i < serverCount; i++) {
      servers.add(i % racks, DISKS, network::cluster);
      sleep(Duration.ofSeconds(1).dividedBy(serverCount));
    }
    awaitHealthy();
  }

  SyntheticClient newClient() {
    return newClient(new Locality(List.of("client"), ""));
  }

  SyntheticClient newClient(Locality locality) {
    ClientEdges edges = new ClientEdges(time, time, random::nextLong, network, locality);
    MasterRouter router =
        new MasterRouter(
            group.addresses(),
            newClientId(),
            edges,
            RetryPolicy.DEFAULT,
            Duration.ofMinutes(1).toNanos());
    return new SyntheticClient(edges, router, servers, losses::add);
  }

  private ClientId newClientId() {
    return new ClientId(random.nextLong(), random.nextLong());
  }

  /** Adds files, and waits until a new leader knows all their replicas. */
  void load(Consumer<BulkLoader> files) {
    loadAndKillLeader(files);
    awaitHealthy();
  }

  void loadAndKillLeader(Consumer<BulkLoader> files) {
    BulkLoader loader = new BulkLoader(group, servers.list(), newClientId(), time.wallMillis());
    files.accept(loader);
    loader.finish();
    group.killLeader();
  }

  /** Opens files that each keep a chunk lease. */
  List<OpenFile> openChunks(SyntheticClient writer, String directory, int count) {
    writer.keepAlive(await(writer.openEmpty(directory + "/first")));
    return awaitAll(count, i -> writer.open(directory + "/" + i));
  }

  /** Fails unless the leader and the servers both count this many chunk leases. */
  void requireLeases(int expected) {
    long granted = status().leasesHeld();
    int held = servers.list().stream().mapToInt(SyntheticServer::heldLeases).sum();
    if (granted != expected || held != expected) {
      throw new LeaseFsException(
          ErrorCode.INTERNAL,
          "of "
              + expected
              + " chunk leases, the master has "
              + granted
              + " and the servers "
              + held);
    }
  }

  void kill(SyntheticServer server) {
    killed.add(server.id());
    read(view -> view.server(server.id()))
        .flatMap(ServerEntry::session)
        .ifPresent(killedSessions::add);
    server.kill();
  }

  /** Reads the replicated state, at no cost to the masters. */
  <T> T read(Function<StateView, T> reader) {
    return group.state().read(reader);
  }

  ClusterStatus status() {
    return await(operator.administer(AdminApi::status));
  }

  /** Waits until the leader has heard from every server, and has found every chunk complete. */
  void awaitHealthy() {
    awaitThat(
        "a healthy cluster",
        () -> {
          ClusterStatus status = status();
          return status.reportsIn()
              && status.nodesLive() == servers.list().size()
              && status.tolerance().isPresent()
              && status.underReplicated() + status.damaged() + status.unavailable() == 0;
        });
  }

  void awaitThat(String what, BooleanSupplier condition) {
    long deadline = time.nanos() + LIMIT.toNanos();
    while (!condition.getAsBoolean()) {
      if (time.nanos() > deadline) {
        throw new LeaseFsException(
            ErrorCode.TIMED_OUT, "waited " + LIMIT.toMinutes() + " simulated minutes for " + what);
      }
      sleep(POLL);
    }
  }

  <T> List<T> awaitAll(int count, IntFunction<CompletableFuture<T>> request) {
    List<T> results = new ArrayList<>();
    for (int first = 0; first < count; first += CONCURRENCY) {
      IntStream.range(first, Math.min(count, first + CONCURRENCY))
          .mapToObj(request)
          .toList()
          .forEach(reply -> results.add(await(reply)));
    }
    return results;
  }

  void sleep(Duration duration) {
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    time.after(duration.toNanos(), () -> over.complete(true));
    await(over);
  }

  /** Lets earlier work finish, and then measures a period in which the scenario does nothing. */
  Timeline.Cost idle() {
    sleep(Duration.ofSeconds(3));
    return time.measure(() -> sleep(Duration.ofSeconds(6)));
  }

  <T> T await(CompletableFuture<T> reply) {
    while (!reply.isDone()) {
      time.step();
    }
    if (servers.sessionsLost.get() > 0) {
      losses.add("the session of a chunkserver");
    }
    if (servers.leasesLapsed.get() > 0) {
      losses.add("a chunk lease that was renewed too late");
    }
    if (!losses.isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.INTERNAL,
          String.format(
              Locale.ROOT,
              "the cluster lost %s; the master's longest task took %.0f ms",
              losses.getFirst(),
              time.longestTaskMillis()));
    }
    return LeaseFs.join(reply);
  }

  private void applied(Operation operation) {
    if (operation instanceof Operation.EndSessions end
        && !killedSessions.containsAll(end.sessions())) {
      losses.add("the session of a writer or chunkserver");
    }
  }

  private void recorded(ClusterEvent event) {
    if (event.kind() == EventKind.CACHE_SESSION_EXPIRED
        || event.kind() == EventKind.DELEGATION_EXPIRED) {
      losses.add("the session of a mount");
    } else if (event.kind() == EventKind.LEASE_EXPIRED
        && event.subject().filter(killed::contains).isEmpty()) {
      losses.add("the lease of chunk " + event.chunk().orElseThrow());
    }
  }
}
