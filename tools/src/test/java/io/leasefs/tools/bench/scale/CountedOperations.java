package io.leasefs.tools.bench.scale;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.LockApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SessionId;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Runs each kind of operation on a group of masters, and counts its work. An operation includes all
 * that the masters do for it in the next seconds, less what they do anyway in as many seconds.
 */
public final class CountedOperations {
  static final String BYTES = "allocated bytes";
  static final String TICK = "idle tick";
  static final String HEARTBEAT = "heartbeat";
  static final String SESSION_END = "end of a session";

  private static final int REPEATS = 40;
  private static final int SECONDS = 3;

  private static final class CountingMeter implements TaskMeter {
    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private long bytes;

    @Override
    public void begin() {
      StepCounter.setEnabled(true);
      bytes -= threads.getCurrentThreadAllocatedBytes();
    }

    @Override
    public long elapsedNanos() {
      return 0;
    }

    @Override
    public long end() {
      bytes += threads.getCurrentThreadAllocatedBytes();
      StepCounter.setEnabled(false);
      return 1000;
    }

    Map<String, Double> count(Runnable action) {
      StepCounter.take();
      bytes = 0;
      action.run();
      Map<String, Double> counts = StepCounter.take();
      counts.put(BYTES, (double) bytes);
      return counts;
    }
  }

  private final CountingMeter meter = new CountingMeter();
  private final SimulatedCluster cluster;
  private final SyntheticClient client;
  private final List<Caching.Session> mounts = new ArrayList<>();
  private final List<SessionId> lockSessions = new ArrayList<>();
  private final Map<String, Map<String, Double>> work = new LinkedHashMap<>();
  private Map<String, Double> background = Map.of();

  private CountedOperations(int servers, int contents) {
    cluster = new SimulatedCluster(3, servers, meter);
    cluster.load(loader -> addFiles(loader, contents));
    client = cluster.newClient();
  }

  /**
   * Returns the steps of each method, and the allocated bytes, for one operation of each kind.
   *
   * @param contents how many the cluster has of everything but servers
   */
  public static Map<String, Map<String, Double>> count(int servers, int contents) {
    CountedOperations operations = new CountedOperations(servers, contents);
    operations.addClients(contents);
    operations.countIdle(servers);
    operations.countRequests(contents);
    return operations.work;
  }

  private void addFiles(BulkLoader loader, int contents) {
    List<SyntheticServer> servers = cluster.servers.list();
    loader.largeFile("/listed/a-large-file", contents, servers);
    loader.smallFiles(contents, i -> new FilePath("/listed/file-" + i));
    loader.emptyFiles(contents, i -> new FilePath("/trashed/" + i));
    for (int i = 0; i < REPEATS; i++) {
      loader.largeFile("/copied/" + i, 1, servers);
      loader.largeFile("/deleted/" + i, 1, servers);
    }
  }

  /** The sessions of the writers last for the whole run without a renewal. */
  private void addClients(int contents) {
    cluster.awaitAll(contents, i -> delete("/trashed/" + i, false));
    cluster.awaitAll(contents, i -> cluster.newClient().open("/open/" + i));
    cluster.awaitAll(contents, i -> lock("held-" + i));
    // The first of these builds an index of the servers, or tells them of all sessions so far.
    cluster.await(client.write("/first", 2));
    cluster.await(addReplica("/first"));
    cluster.await(cluster.newClient().touch("/first-touched"));
    cluster.sleep(Duration.ofSeconds(SECONDS));
    mounts.addAll(cluster.awaitAll(contents, _ -> cluster.newClient().openCacheSession()));
    cluster.awaitAll(contents, i -> lookUp(mounts.get(i), "/listed/file-" + i));
  }

  private void countIdle(int servers) {
    renewMounts();
    Map<String, Double> idle = meter.count(() -> cluster.sleep(Duration.ofSeconds(1)));
    record(TICK, idle, 1);
    record(HEARTBEAT, idle, servers);
    passTime();
    background = meter.count(this::passTime);
  }

  private void countRequests(int contents) {
    FilePath large = new FilePath("/listed/a-large-file");

    countNow("stat", _ -> client.ask(master -> master.stat(large)));
    countNow("listing", _ -> client.ask(master -> master.list(large.parent(), "", 10)));
    countNow("locating a chunk", _ -> client.ask(master -> master.layout(large, contents - 1, 1)));
    countLater("cache miss", i -> lookUp(mounts.getFirst(), "/missing-" + i));
    countLater(
        "cache session",
        _ ->
            client
                .openCacheSession()
                .thenCompose(session ->
                    renew(session)
                        .thenCompose(
                            _ -> client.ask(master -> master.closeCacheSession(session)))));
    countLater("lock", i -> lock("new-" + i));
    // Without a renewal, the leader would soon log how much time each lock has left.
    cluster.awaitAll(
        lockSessions.size(),
        i -> client.ask(master -> master.renewLockSession(lockSessions.get(i), Optional.empty())));
    countLater("allocation", i -> client.write("/written/" + i, 2));
    countLater(SESSION_END, i -> cluster.newClient().touch("/touched/" + i));

    long replicas = cluster.servers.replicas();
    countLater("repair copy", i -> addReplica("/copied/" + i));
    assertThat(cluster.servers.replicas())
        .as("replicas after the copies")
        .isEqualTo(replicas + REPEATS);
    // A deleted file is kept for some seconds, in case a mount has it open.
    countLater("delete", 2, i -> delete("/deleted/" + i, true));
    assertThat(cluster.servers.replicas())
        .as("replicas after the deletions")
        .isEqualTo(replicas - 2 * REPEATS);
  }

  /** Counts a lookup, which leaves no work for later. The cheapest one has met no heartbeat. */
  private <T> void countNow(String name, IntFunction<CompletableFuture<T>> operation) {
    work.put(
        name,
        IntStream.range(0, REPEATS)
            .mapToObj(i -> meter.count(() -> cluster.await(operation.apply(i))))
            .min(Comparator.comparing(counts -> counts.get(BYTES)))
            .orElseThrow());
  }

  private void countLater(String name, IntFunction<CompletableFuture<?>> operation) {
    countLater(name, 1, operation);
  }

  /** Spreads the operations over half a second, so that they share little work. */
  private void countLater(String name, int periods, IntFunction<CompletableFuture<?>> operation) {
    List<CompletableFuture<?>> replies = new ArrayList<>();
    IntStream.range(0, REPEATS)
        .forEach(i ->
            cluster.time.after(i * 500_000_000L / REPEATS, () -> replies.add(operation.apply(i))));
    Map<String, Double> counts =
        meter.count(() -> IntStream.range(0, periods).forEach(_ -> passTime()));
    assertThat(replies)
        .as(name)
        .hasSize(REPEATS)
        .allSatisfy(reply -> assertThat(reply).isCompleted());
    counts.replaceAll(
        (method, count) -> Math.max(0, count - periods * background.getOrDefault(method, 0.0)));
    record(name, counts, REPEATS);
  }

  private void record(String name, Map<String, Double> counts, int operations) {
    Map<String, Double> each = new TreeMap<>(counts);
    each.replaceAll((_, count) -> count / operations);
    work.put(name, each);
  }

  private void passTime() {
    renewMounts();
    renewMounts();
  }

  /** Each period has the same number of renewals, which those of real mounts would not ensure. */
  private void renewMounts() {
    mounts.forEach(session -> Futures.ignore(renew(session)));
    cluster.sleep(Duration.ofSeconds(SECONDS).dividedBy(2));
  }

  private CompletableFuture<Caching.Renewal> renew(Caching.Session session) {
    return client.ask(master -> master.renewCacheSession(session, 0, Optional.empty()));
  }

  private CompletableFuture<Void> lookUp(Caching.Session session, String path) {
    return client
        .ask(master -> master.cacheLookup(session, new FilePath(path), 0))
        .thenAccept(reply -> assertThat(reply.leased()).isTrue());
  }

  private CompletableFuture<Long> lock(String name) {
    return client
        .ask(master ->
            master.openLockSession(
                "test", Duration.ofMinutes(1).toNanos(), false, Optional.empty()))
        .thenCompose(session -> {
          lockSessions.add(session);
          var request = new LockApi.LockRequest(new LockApi.ClaimId(session, 1), name, "", false);
          return client.ask(master -> master.acquireLock(request, 0));
        });
  }

  private CompletableFuture<FileStatus> addReplica(String path) {
    var four = new MasterApi.Attributes(Optional.of(4), Optional.empty(), Optional.empty());
    return client.change((master, id) -> master.setAttributes(id, new FilePath(path), four));
  }

  private CompletableFuture<Void> delete(String path, boolean skipTrash) {
    return client.change((master, id) -> master.delete(id, new FilePath(path), false, skipTrash));
  }
}
