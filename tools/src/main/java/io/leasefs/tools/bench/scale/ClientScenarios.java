package io.leasefs.tools.bench.scale;

import io.leasefs.client.meta.MetadataCache;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Caching;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.StateView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The scenarios in which clients put load on a healthy cluster. */
final class ClientScenarios {
  /** The sides of a comparison alternate, and the best round of each counts. */
  private static final int ROUNDS = 5;

  private static final int CHUNKS_PER_FILE = 20;
  private static final int LARGE_FILES = 100;
  private static final int PATHS_PER_DIRECTORY = 100;

  private ClientScenarios() {}

  /** The cost of allocating and sealing a chunk, against a hundredth of the servers. */
  static void allocate(ScenarioRun run) {
    int fewer = run.serversDividedBy(100);
    SimulatedCluster small = run.start(1, fewer);
    SimulatedCluster large = run.start(1, run.servers);
    compare(
        run,
        "a chunk on " + fewer + " servers",
        round -> allocationMicros(small, round, run.count),
        "a chunk on " + run.servers + " servers",
        round -> allocationMicros(large, round, run.count));
    run.reportLoad("idle", large.idle());
    SyntheticClient operator = large.newClient();
    run.report("status", micros(large, 20, () -> operator.administer(AdminApi::status)), "us");
    run.report("node ls", micros(large, 20, () -> operator.administer(AdminApi::nodes)), "us");
  }

  /** Leaves out what the regular heartbeats cost in the same time. */
  private static double allocationMicros(SimulatedCluster cluster, int round, int chunks) {
    int files = chunks / CHUNKS_PER_FILE;
    SyntheticClient writer = cluster.newClient();
    Timeline.Cost cost =
        cluster.time.measure(() -> {
          for (int i = 0; i < files; i++) {
            cluster.await(writer.write("/" + round + "/" + i, CHUNKS_PER_FILE));
          }
        });
    double idleSeconds = cluster.idle().percentOfCore() / 100 * cost.seconds();
    return 1e6 * (cost.cpuSeconds() - idleSeconds) / (files * CHUNKS_PER_FILE);
  }

  /** Lookups of files with many chunks. */
  static void largeFiles(ScenarioRun run) {
    SimulatedCluster cluster = run.start(1, Scenario.MIN_SERVERS);
    cluster.load(loader -> {
      loader.largeFile("/small/0", 1, cluster.servers.list());
      for (int i = 0; i < LARGE_FILES; i++) {
        loader.largeFile("/large/" + i, run.count, cluster.servers.list());
      }
    });
    SyntheticClient client = cluster.newClient();
    FilePath small = new FilePath("/small/0");
    FilePath large = new FilePath("/large/0");
    compare(
        run,
        "stat of a file of 1 chunk",
        _ -> micros(cluster, run.count, () -> client.ask(master -> master.stat(small))),
        "stat of a file of " + run.count + " chunks",
        _ -> micros(cluster, run.count, () -> client.ask(master -> master.stat(large))));
    run.report(
        "locating its last chunk",
        micros(
            cluster, run.count, () -> client.ask(master -> master.layout(large, run.count - 1, 1))),
        "us");
    run.report(
        "listing " + LARGE_FILES + " such files",
        micros(
            cluster,
            run.count / 100,
            () -> client.ask(master -> master.list(large.parent(), "", LARGE_FILES))),
        "us");
  }

  private static <T> double micros(
      SimulatedCluster cluster, int times, Supplier<CompletableFuture<T>> request) {
    return 1e6
        * cluster.time.measure(() -> cluster.awaitAll(times, _ -> request.get())).cpuSeconds()
        / times;
  }

  private static void compare(
      ScenarioRun run,
      String smallName,
      IntFunction<Double> small,
      String largeName,
      IntFunction<Double> large) {
    double smallMicros = Double.MAX_VALUE;
    double largeMicros = Double.MAX_VALUE;
    for (int round = 0; round < ROUNDS; round++) {
      smallMicros = Math.min(smallMicros, small.apply(round));
      largeMicros = Math.min(largeMicros, large.apply(round));
    }
    run.report(smallName, smallMicros, "us");
    run.report(largeName, largeMicros, "us");
    run.report("ratio", largeMicros / smallMicros, "x");
  }

  /** The hit rate of real metadata caches, whose clients list their paths and then use them. */
  static void cache(ScenarioRun run) {
    hitRate(run, "100 clients on one data set", 100, 1);
    hitRate(run, "20 clients on separate data sets", 20, 20);
  }

  private static void hitRate(ScenarioRun run, String what, int clients, int dataSets) {
    SimulatedCluster cluster = run.start(1, Scenario.MIN_SERVERS);
    cluster.load(loader ->
        loader.emptyFiles(dataSets * run.count, i -> cachedPath(i / run.count, i % run.count)));
    List<MetadataCache> caches =
        Stream.generate(() -> cluster.newClient().newCache()).limit(clients).toList();
    for (int next = 0; next < run.count; next += PATHS_PER_DIRECTORY) {
      int file = next;
      cluster.awaitAll(
          clients,
          i ->
              caches
                  .get(i)
                  .list(cachedPath(i % dataSets, file).parent(), "", Caching.Listing.MAX_ENTRIES));
    }
    run.reportLoad(what + ", idle", cluster.idle());
    long hitsBefore = caches.stream().mapToLong(MetadataCache::hits).sum();
    int lookups = clients * (run.count / 10);
    SplittableRandom random = new SplittableRandom(1);
    cluster.awaitAll(
        lookups,
        i ->
            caches
                .get(i % clients)
                .stat(cachedPath(i % clients % dataSets, random.nextInt(run.count))));
    long hits = caches.stream().mapToLong(MetadataCache::hits).sum() - hitsBefore;
    run.report(what + ": hits", 100.0 * hits / lookups, "%");
    cluster.awaitAll(clients, i -> caches.get(i).close());
    cluster.sleep(Duration.ofSeconds(10)); // The master frees their leases in the background.
  }

  private static FilePath cachedPath(int dataSet, int file) {
    return new FilePath("/set" + dataSet + "/d" + file / PATHS_PER_DIRECTORY + "/file-" + file);
  }

  /** Mounts that each renew a cache session and a delegation session. */
  static void mounts(ScenarioRun run) {
    SimulatedCluster cluster = run.start(1, run.servers);
    run.step(
        cluster,
        "mounting",
        () ->
            cluster.awaitAll(
                run.count,
                _ -> {
                  SyntheticClient mount = cluster.newClient();
                  return CompletableFuture.allOf(
                      mount.openCacheSession().thenAccept(mount::keepAlive),
                      mount.openDelegationSession().thenAccept(mount::keepAlive));
                }));
    run.reportLoad("idle", cluster.idle());
    run.report("open", cluster.read(StateView::cacheSessions).size(), "sessions");
  }

  /** Writers that keep a file open while the sessions of others end. */
  static void writers(ScenarioRun run) {
    SimulatedCluster cluster = run.start(1, run.servers);
    run.step(
        cluster,
        "opening",
        () ->
            cluster.awaitAll(
                run.count,
                i -> {
                  SyntheticClient writer = cluster.newClient();
                  return writer.openEmpty("/open/" + i).thenAccept(writer::keepAlive);
                }));
    endSessions(cluster, "/first", 1);
    for (int perSecond : new int[] {0, 1, 100}) {
      long bytesBefore = cluster.network.responseBytes();
      Timeline.Cost cost =
          cluster.time.measure(() -> endSessions(cluster, "/brief" + perSecond, perSecond));
      String what = "ending " + perSecond + " per second";
      run.report(
          what + ": heartbeat responses",
          (cluster.network.responseBytes() - bytesBefore) / cost.seconds() / 1e3,
          "kB/s");
      run.reportLoad(what, cost);
    }
    run.report("open", cluster.read(StateView::sessions).size() - run.servers, "sessions");
  }

  private static void endSessions(SimulatedCluster cluster, String directory, int perSecond) {
    List<SessionId> ended = new ArrayList<>();
    for (int second = 0; second < 6; second++) {
      ended.addAll(
          cluster.awaitAll(
              perSecond, i -> cluster.newClient().touch(directory + "/" + (ended.size() + i))));
      cluster.sleep(Duration.ofSeconds(1));
    }
    cluster.awaitThat(
        "all servers to learn that a session has ended",
        () ->
            ended.isEmpty()
                || cluster.servers.list().stream()
                    .allMatch(server -> server.knowsEndOf(ended.getLast())));
  }

  /** Open chunks whose writers ask nothing of the master. */
  static void leases(ScenarioRun run) {
    for (int masters : new int[] {1, 3}) {
      SimulatedCluster cluster = run.start(masters, run.servers);
      String what = masters == 1 ? "one master" : "three masters";
      cluster.openChunks(cluster.newClient(), "/open", run.count);
      cluster.sleep(Duration.ofSeconds(20));
      run.reportLoad(what + ", idle", cluster.idle());
      cluster.requireLeases(run.count);
    }
  }

  /** The permanent deletion of a tree of small files. */
  static void delete(ScenarioRun run) {
    SimulatedCluster cluster = run.start(1, run.servers);
    cluster.load(loader -> loader.smallFiles(run.count, BulkLoader.tree("/tree")));
    SyntheticClient client = cluster.newClient();
    client.keepAlive(cluster.await(client.openEmpty("/other")));
    run.step(
        cluster,
        "the request",
        () ->
            cluster.await(
                client.change(
                    (master, id) -> master.delete(id, new FilePath("/tree"), true, true))));
    run.step(
        cluster,
        "until all replicas are deleted",
        () ->
            cluster.awaitThat(
                "the deletion of all replicas", () -> cluster.servers.replicas() == 0));
  }
}
