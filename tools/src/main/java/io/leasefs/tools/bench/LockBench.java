package io.leasefs.tools.bench;

import com.google.common.io.Closer;
import io.leasefs.cli.output.Json;
import io.leasefs.client.FencedLock;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.Locks;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.testkit.FreePorts;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.bench.rpc.EtcdLock;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Measures lock hand-overs and the cost of held locks, on a master of its own. */
public final class LockBench {
  private static final String NAME = "bench";
  private static final int ROUNDS = 3;

  /** Waits for the lock and returns the action that releases it. */
  private interface Contender {
    Runnable acquire();
  }

  private final int clients;
  private final Duration duration;
  private final Results report;

  /** The duration applies to the warm-up and again to the measurement. */
  public LockBench(int clients, Duration duration, Results report) {
    this.clients = clients;
    this.duration = duration;
    this.report = report;
  }

  /** All clients compete for one lock. With etcd, the two systems take turns on the same disk. */
  public void handOvers(Optional<Path> etcd) throws IOException, InterruptedException {
    try (MiniCluster cluster = startMaster();
        Closer closer = Closer.create()) {
      Map<String, List<Contender>> systems = new LinkedHashMap<>();
      systems.put(
          "leasefs",
          connect(cluster, closer).stream()
              .<Contender>map(locks -> () -> locks.acquire(NAME)::close)
              .toList());
      if (etcd.isPresent()) {
        systems.put("etcd", startEtcd(etcd.get(), cluster.folder(), closer));
      }
      for (List<Contender> contenders : systems.values()) {
        contend(contenders, duration);
      }
      Map<String, List<Long>> rates = new LinkedHashMap<>();
      for (int round = 0; round < ROUNDS; round++) {
        for (var system : systems.entrySet()) {
          rates
              .computeIfAbsent(system.getKey(), _ -> new ArrayList<>())
              .add(contend(system.getValue(), duration.dividedBy(ROUNDS)));
        }
      }
      rates.forEach((system, rounds) -> {
        long median = rounds.stream().sorted().toList().get(ROUNDS / 2);
        report.accept(
            Json.object(
                "system", system,
                "clients", clients,
                "handOversPerSecond", median,
                "rounds", rounds),
            String.format(
                Locale.ROOT,
                "%-8s %6d hand-overs/s among %d clients (median of %s)",
                system,
                median,
                clients,
                rounds));
      });
    }
  }

  /** Measures the whole master process while the clients hold and renew this many locks. */
  public void held(int count) throws IOException, InterruptedException {
    try (MiniCluster cluster = startMaster();
        Closer closer = Closer.create()) {
      List<Locks> holders = connect(cluster, closer);
      List<FencedLock> locks =
          Parallel.run(64, count, i -> holders.get(i % clients).acquire(NAME + "-" + i));
      Thread.sleep(duration);
      Duration before = ProcessMeters.cpuTime(cluster.master());
      long start = System.nanoTime();
      Thread.sleep(duration);
      double percent =
          100.0
              * ProcessMeters.cpuTime(cluster.master()).minus(before).toNanos()
              / (System.nanoTime() - start);
      if (!locks.stream().allMatch(FencedLock::isHeld)
          || holders.getFirst().list().count() != count) {
        throw new LeaseFsException(
            ErrorCode.FENCED,
            "locks were lost during the measurement",
            "run it on an idle machine");
      }
      report.accept(
          Json.object("heldLocks", count, "clients", clients, "masterCpuPercent", percent),
          String.format(
              Locale.ROOT,
              "%d locks held by %d clients: the master uses %.2f%% of a core",
              count,
              clients,
              percent));
    }
  }

  /** Returns hand-overs per second, not counting a client that reacquires the lock it released. */
  private long contend(List<Contender> contenders, Duration time)
      throws IOException, InterruptedException {
    AtomicInteger lastHolder = new AtomicInteger(-1);
    long start = System.nanoTime();
    List<Long> counts =
        Parallel.run(
            clients,
            clients,
            i -> {
              long count = 0;
              while (System.nanoTime() - start < time.toNanos()) {
                Runnable release = contenders.get(i).acquire();
                if (lastHolder.getAndSet(i) != i) {
                  count++;
                }
                release.run();
              }
              return count;
            });
    return Math.round(
        counts.stream().mapToLong(Long::longValue).sum() * 1e9 / (System.nanoTime() - start));
  }

  private static MiniCluster startMaster() throws IOException {
    return MiniCluster.startMasterOnly(
        MiniConfig.inNewFolder("leasefs-bench-", false, 1, List.of(), List.of()));
  }

  private List<Locks> connect(MiniCluster cluster, Closer closer) {
    List<Locks> connected = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      LeaseFs client = cluster.connect();
      closer.<Closeable>register(client::close);
      connected.add(client.locks());
    }
    return connected;
  }

  private List<Contender> startEtcd(Path program, Path directory, Closer closer)
      throws IOException {
    int port = FreePorts.next().port();
    String clientUrl = "http://127.0.0.1:" + port;
    String peerUrl = "http://127.0.0.1:" + FreePorts.next().port();
    Process etcd =
        new ProcessBuilder(
                program.toAbsolutePath().toString(),
                "--data-dir=" + directory.resolve("etcd"),
                "--listen-client-urls=" + clientUrl,
                "--advertise-client-urls=" + clientUrl,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=default=" + peerUrl)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log/etcd.log").toFile())
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(etcd::destroyForcibly));
    closer.<Closeable>register(() -> etcd.destroyForcibly().onExit().join());
    List<Contender> contenders = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      EtcdLock lock = new EtcdLock(port, NAME);
      closer.<Closeable>register(lock::close);
      contenders.add(lock::acquire);
    }
    return contenders;
  }
}
