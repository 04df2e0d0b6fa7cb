package io.leasefs.tools.bench.scale;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.output.Json;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import io.leasefs.tools.bench.Parallel;
import io.leasefs.tools.bench.ProcessMeters;
import io.leasefs.tools.bench.Results;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Measures a real master process at a scale for which one machine has too few disks. {@link
 * SyntheticServers} connect to it over gRPC, and every chunk belongs to a file that is created
 * through the client protocol. The master is then killed and has to recover.
 */
public final class SyntheticCluster {
  private static final int REPLICATION = ChunkRange.REPLICATION;
  private static final int SERVERS_PER_RACK = 40;
  private static final int WRITERS = 4;
  private static final int SERVERS_PER_CONNECTION = 100;
  private static final Duration IDLE = Duration.ofSeconds(5);
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final long RETRY_SECONDS = 60;
  private static final long POLL_MILLIS = 200;
  private static final long BASE_HEAP_BYTES = 256L << 20;
  private static final long HEAP_BYTES_PER_CHUNK = 500;

  private final int serverCount;
  private final long chunks;
  private final Results results;

  private final AtomicLong nextFile = new AtomicLong();

  public SyntheticCluster(int servers, long chunks, Results results) {
    if (servers < REPLICATION || chunks < 1) {
      throw invalid("a synthetic cluster needs at least " + REPLICATION + " servers and 1 chunk");
    }
    this.serverCount = servers;
    this.chunks = chunks;
    this.results = results;
  }

  /** Runs the benchmark once, in a temporary directory. */
  public void run() throws IOException, InterruptedException {
    long heapMebibytes = (BASE_HEAP_BYTES + chunks * HEAP_BYTES_PER_CHUNK) >> 20;
    MiniConfig config =
        MiniConfig.inNewFolder("leasefs-synthetic-", false, 1, List.of(), List.of())
            .withJvmFlags("-Xmx" + heapMebibytes + "m", "-XX:-UseSerialGC", "-XX:+UseG1GC");
    var thread = new ScheduledThreadPoolExecutor(1, new ThreadPoolExecutor.DiscardPolicy());
    thread.setRemoveOnCancelPolicy(true);
    List<Channels> connections = new ArrayList<>();
    try (MiniCluster cluster = MiniCluster.startMasterOnly(config);
        Channels clients = new Channels("synthetic-clients", 1)) {
      Scheduler scheduler =
          (delayNanos, task) -> {
            Future<?> timer = thread.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
            return () -> timer.cancel(false);
          };
      var servers =
          new SyntheticServers(System::nanoTime, scheduler, List.of(cluster.masterAddress()));
      for (int i = 0; i < serverCount; i++) {
        if (i % SERVERS_PER_CONNECTION == 0) {
          connections.add(new Channels("synthetic-servers", 1));
        }
        RemoteMaster master = connect(connections.getLast(), cluster);
        servers.add(i / SERVERS_PER_RACK, 1, _ -> master);
      }
      measure(cluster, connect(clients, cluster), servers);
      cluster.master().kill();
    } finally {
      thread.shutdownNow();
      connections.forEach(Channels::close);
    }
  }

  private static RemoteMaster connect(Channels channels, MiniCluster cluster) {
    return new RemoteMaster(channels, cluster.masterAddress(), TIMEOUT.toNanos());
  }

  private void measure(MiniCluster cluster, RemoteMaster master, SyntheticServers servers)
      throws IOException, InterruptedException {
    ServerChild process = cluster.master();
    awaitHealthy(master, 0);
    long emptyHeap = ProcessMeters.liveHeapBytes(process);

    servers.slowestHeartbeatNanos.set(0);
    long start = System.nanoTime();
    var _ =
        Parallel.run(
            WRITERS,
            WRITERS,
            i -> {
              write(master, servers, new ClientId(1, i + 1));
              return true;
            });
    report("filesPerSecond", chunks / secondsSince(start), "files created per second");
    awaitHealthy(master, chunks);
    report(
        "slowestHeartbeatMillis",
        servers.slowestHeartbeatNanos.get() / 1e6,
        "ms for the slowest heartbeat during the fill");

    process.kill();
    servers.pagedReplicas.set(0);
    start = System.nanoTime();
    cluster.startMaster();
    report("restartSeconds", secondsSince(start), "s from kill -9 until the master is ready");
    awaitHealthy(master, chunks);
    report("healthySeconds", secondsSince(start), "s from kill -9 until healthy");
    report(
        "recoveryCpuSeconds",
        ProcessMeters.cpuTime(process).toMillis() / 1e3,
        "s of master CPU for that");
    report("replicasReported", servers.pagedReplicas.get(), "replicas sent in full reports");

    Thread.sleep(IDLE); // let the JIT compiler and the collector finish
    Duration before = ProcessMeters.cpuTime(process);
    Thread.sleep(IDLE);
    report(
        "idleCpuPercent",
        100.0 * ProcessMeters.cpuTime(process).minus(before).toNanos() / IDLE.toNanos(),
        "% of a core for the idle master");
    report("sessionsLost", servers.sessionsLost.get(), "chunkserver sessions lost");
    report("commands", servers.commands.get(), "repair or delete commands (none is needed)");
    report(
        "heapBytesPerFile",
        (ProcessMeters.liveHeapBytes(process) - emptyHeap) / chunks,
        "B of master heap per file, with its chunk and locations");
  }

  /** Writes one directory per batch until all files exist. */
  private void write(RemoteMaster master, SyntheticServers servers, ClientId client) {
    long sequence = 0;
    for (long first; (first = nextFile.getAndAdd(SmallFiles.MAX_BATCH)) < chunks; ) {
      int count = (int) Math.min(SmallFiles.MAX_BATCH, chunks - first);
      RequestId reserve = requestId(client, ++sequence);
      SmallFiles.Reservation reservation =
          call(
              () -> master.reserveChunks(reserve, count, REPLICATION, List.of(), Locality.UNKNOWN));
      ChunkRange stored = servers.store(reservation).join();
      long base = first;
      RequestId commit = requestId(client, ++sequence);
      var batch = stored.asFiles(i -> new FilePath("/d" + base + "/file-" + (base + i)));
      for (SmallFiles.Outcome outcome : call(() -> master.writeFiles(commit, batch)).outcomes()) {
        if (outcome instanceof SmallFiles.Failed failed) {
          throw new LeaseFsException(failed.code(), failed.message());
        }
      }
    }
  }

  private static RequestId requestId(ClientId client, long sequence) {
    return new RequestId(client, sequence, sequence, 0);
  }

  /** Retries while the master is starting or applies back-pressure. */
  private static <T> T call(Supplier<CompletableFuture<T>> request) {
    long start = System.nanoTime();
    while (true) {
      try {
        return LeaseFs.join(request.get());
      } catch (LeaseFsException e) {
        boolean temporary =
            switch (e.code()) {
              case BUSY, STARTING, NOT_LEADER, UNREACHABLE, TOO_FEW_SERVERS -> true;
              default -> false;
            };
        if (!temporary || secondsSince(start) > RETRY_SECONDS) {
          throw e;
        }
        LockSupport.parkNanos(POLL_MILLIS * 1_000_000);
      }
    }
  }

  private void awaitHealthy(RemoteMaster master, long expectedChunks) throws InterruptedException {
    long start = System.nanoTime();
    while (true) {
      ClusterStatus status = call(master::status);
      if (status.reportsIn()
          && status.nodesLive() == serverCount
          && status.chunks() == expectedChunks
          && status.underReplicated() + status.damaged() + status.unavailable() == 0) {
        return;
      }
      if (secondsSince(start) > TIMEOUT.toSeconds()) {
        throw new LeaseFsException(
            ErrorCode.TIMED_OUT, "the synthetic cluster did not become healthy: " + status);
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private void report(String key, Number value, String meaning) {
    results.accept(
        Json.object("servers", serverCount, "chunks", chunks, key, value),
        String.format(
            Locale.ROOT,
            value instanceof Double ? "%,12.1f %s" : "%,12.0f %s",
            value.doubleValue(),
            meaning));
  }
}
