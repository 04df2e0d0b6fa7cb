package io.leasefs.tools.bench.scale;

import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** The scenarios in which servers fail, or work for the master in the background. */
final class ServerScenarios {
  /** The number of full chunks in 240 TB. */
  private static final double CHUNKS_OF_LARGE_SERVER = 240e12 / ChunkRange.CHUNK_BYTES;

  private ServerScenarios() {}

  /** The rate of repair after the loss of a rack, against a tenth of the servers. */
  static void repair(ScenarioRun run) {
    double small = repairRack(run, run.serversDividedBy(10), run.count / 10);
    run.report("ratio", repairRack(run, run.servers, run.count) / small, "x");
  }

  private static double repairRack(ScenarioRun run, int servers, int chunks) {
    SimulatedCluster cluster = run.start(1, servers);
    List<SyntheticServer> all = cluster.servers.list();
    List<SyntheticServer> rack =
        all.stream().filter(server -> server.rack().equals(all.getFirst().rack())).toList();
    cluster.load(loader -> loader.largeFiles("/data", chunks, rack));
    rack.forEach(cluster::kill);
    return repairRate(run, cluster, servers + " servers", chunks);
  }

  /** One server has a replica of every chunk. It restarts, and later dies. */
  static void dense(ScenarioRun run) {
    SimulatedCluster cluster = run.start(1, run.servers);
    SyntheticServer dense = cluster.servers.list().getFirst();
    run.step(
        cluster,
        "all full reports",
        () -> cluster.load(loader -> loader.largeFiles("/data", run.count, List.of(dense))));
    run.step(
        cluster,
        "restart until healthy",
        () -> {
          cluster.kill(dense);
          dense.start();
          cluster.awaitThat("the server to register", dense::hasJoined);
          cluster.awaitHealthy();
        });
    cluster.kill(dense);
    double rate = repairRate(run, cluster, "dead server", run.count);
    run.report("240 TB, extrapolated from that rate", CHUNKS_OF_LARGE_SERVER / rate / 60, "min");
  }

  /** Returns the copies per second, from when the master has counted all the missing replicas. */
  private static double repairRate(
      ScenarioRun run, SimulatedCluster cluster, String what, int lost) {
    AtomicLong copies = cluster.servers.copies;
    long goal = copies.get() + lost;
    run.step(
        cluster,
        what + ", until all is queued",
        () -> {
          cluster.awaitThat("the first copy", () -> copies.get() > goal - lost);
          cluster.awaitThat(
              "the count of missing replicas",
              () -> cluster.status().underReplicated() >= goal - copies.get());
        });
    long before = copies.get();
    Timeline.Cost cost = duringWindow(run, cluster, () -> copies.get() >= goal);
    double rate = (copies.get() - before) / cost.seconds();
    run.report(
        what + (copies.get() >= goal ? ", repair to the end" : ", a window of the repair"),
        cost.seconds(),
        "s");
    run.report(what + ", repair: rate", rate, "copies/s");
    run.reportLoad(what + ", repair", cost);
    return rate;
  }

  private static Timeline.Cost duringWindow(
      ScenarioRun run, SimulatedCluster cluster, BooleanSupplier finished) {
    long start = cluster.time.nanos();
    return cluster.time.measure(() -> {
      do {
        cluster.sleep(Duration.ofMillis(250));
      } while (!finished.getAsBoolean() && cluster.time.nanos() - start < run.window.toNanos());
    });
  }

  /** Erasure coding of cold chunks, against a tenth of the servers. */
  static void stripes(ScenarioRun run) {
    double small = encode(run, run.serversDividedBy(10), run.count / 10);
    run.report("ratio", encode(run, run.servers, run.count) / small, "x");
  }

  /** Returns the most stripes that were being encoded at once. */
  private static double encode(ScenarioRun run, int servers, int chunks) {
    SimulatedCluster cluster = run.start(1, servers);
    cluster.load(loader -> loader.largeFiles("/cold", chunks, cluster.servers.list()));
    ErasurePolicy policy = new ErasurePolicy(ErasureScheme.parse("rs-6-3"), 0);
    cluster.await(
        cluster
            .newClient()
            .administer(
                admin -> admin.setErasurePolicy(new FilePath("/cold"), Optional.of(policy))));
    cluster.awaitThat(
        "the first encoding", () -> cluster.status().erasure().convertingStripes() > 0);
    AtomicLong most = new AtomicLong(cluster.status().erasure().convertingStripes());
    Timeline.Cost cost =
        duringWindow(
            run,
            cluster,
            () -> {
              Erasure.Totals totals = cluster.status().erasure();
              most.accumulateAndGet(totals.convertingStripes(), Math::max);
              // The last chunks may not fit into any stripe.
              return totals.stripes() >= 0.9 * chunks / policy.scheme().data();
            });
    String what = servers + " servers";
    run.report(what + ": most at once", most.doubleValue(), "stripes");
    run.report(what + ": rate", cluster.status().erasure().stripes() / cost.seconds(), "stripes/s");
    run.reportLoad(what, cost);
    return most.doubleValue();
  }

  /** A server with replicas of many open chunks loses power. */
  static void failover(ScenarioRun run) {
    SimulatedCluster cluster = run.start(1, Scenario.MIN_SERVERS);
    SyntheticServer victim = cluster.servers.list().getFirst();
    SyntheticClient writer = cluster.newClient(victim.locality());
    List<ChunkLayout> affected = new ArrayList<>();
    for (int batch = 0; affected.size() < run.count; batch++) {
      for (OpenFile file :
          cluster.openChunks(writer, "/open" + batch, run.count - affected.size())) {
        file.last()
            .filter(chunk -> chunk.configuration().memberAt(victim.id()).isPresent())
            .ifPresent(affected::add);
      }
    }
    cluster.awaitHealthy();
    run.report(
        "with their primary on the server",
        (double) affected.stream().filter(chunk -> primaryOf(chunk).equals(victim.id())).count(),
        "chunks");
    run.step(
        cluster,
        "until all continue without it",
        () -> {
          cluster.kill(victim);
          cluster.sleep(Duration.ofSeconds(2));
          affected.forEach(chunk -> reportFailure(cluster, writer, chunk, victim.id()));
          cluster.awaitThat(
              "the failover of all chunks",
              () ->
                  affected.stream()
                      .map(chunk -> cluster.read(view -> view.chunk(chunk.handle())).orElseThrow())
                      .allMatch(chunk -> chunk.active().memberAt(victim.id()).isEmpty()));
        });
    run.step(
        cluster,
        "then until all are repaired",
        () ->
            cluster.awaitThat(
                "the repair of all chunks",
                () -> {
                  ClusterStatus status = cluster.status();
                  return status.nodesDead() == 1 && status.underReplicated() == 0;
                }));
  }

  /** A write has timed out. The writer reports a silent primary, and a primary a silent member. */
  private static void reportFailure(
      SimulatedCluster cluster, SyntheticClient writer, ChunkLayout chunk, ServerId failed) {
    long version = chunk.configuration().version();
    if (primaryOf(chunk).equals(failed)) {
      Futures.ignore(writer.ask(master -> master.reportSilent(chunk.handle(), version, false)));
    } else {
      cluster
          .servers
          .get(primaryOf(chunk))
          .tell(
              new HeartbeatUpdate.Failed(
                  new Heartbeat.FailedMember(
                      chunk.handle(),
                      version,
                      failed,
                      Heartbeat.MemberFailure.UNREACHABLE,
                      "no answer")));
    }
  }

  private static ServerId primaryOf(ChunkLayout chunk) {
    return chunk.configuration().primary().orElseThrow();
  }

  /** The leader of three masters is killed. One in a thousand files is being written. */
  static void leader(ScenarioRun run) {
    SimulatedCluster cluster = run.start(3, run.servers);
    SyntheticClient writer = cluster.newClient();
    int open = Math.ceilDiv(run.count, 1000);
    cluster.openChunks(writer, "/open", open);
    cluster.sleep(Duration.ofSeconds(2));
    cluster.loadAndKillLeader(loader -> loader.smallFiles(run.count, BulkLoader.tree("/tree")));
    run.step(cluster, "until a new chunk is allocated", () -> cluster.await(writer.open("/new")));
    run.step(cluster, "then until all replicas are checked", cluster::awaitHealthy);
    run.reportLoad("idle", cluster.idle());
    cluster.requireLeases(open + 1);
  }
}
