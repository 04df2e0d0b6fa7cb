package io.leasefs.tools.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.collect.Iterables;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.bench.Bench;
import io.leasefs.tools.bench.BenchResult;
import io.leasefs.tools.bench.ClientTarget;
import io.leasefs.tools.bench.ErasureBench;
import io.leasefs.tools.bench.MastersBench;
import io.leasefs.tools.bench.Meter;
import io.leasefs.tools.bench.ScaleBench;
import io.leasefs.tools.bench.TlsBench;
import io.leasefs.tools.bench.TtlTable;
import io.leasefs.tools.bench.scale.Scenario;
import io.leasefs.tools.bench.scale.SyntheticCluster;
import io.leasefs.tools.s3.S3BenchCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs bench}. */
@Command(
    description = "Measure throughput, latency, CPU time and scale.",
    subcommands = {
      LockBenchCommand.class,
      CacheBenchCommand.class,
      SnapshotBenchCommand.class,
      ChangesBenchCommand.class,
      MountBenchCommand.class,
      S3BenchCommand.class
    },
    footer = {
      "",
      "Workloads: w1 w2 (write, 1 and 4 writers), r1 r2 (read), r3 (64 KiB positional reads),",
      "a1 a4 (1 KiB append and flush), a16 (1 KiB records from 16 clients to one file),",
      "s1 (4 KiB files), m1 (metadata). Default: all of these.",
      "Only when named: a1s (1 KiB append and fsync), o1 (4 KiB random overwrites).",
      "They use a new directory on the current cluster and remove it at the end.",
      "cpu is the whole machine's busy time (client, servers, kernel) without JIT compilers.",
      "heap is the bytes allocated per payload byte; chunkservers report it with --mini only.",
      "",
      "These workloads run alone, on temporary clusters: masters (warm stat and create rates of one",
      "master and of three), tls (streaming with TLS, as ratios to plaintext), ttl (lease renewals",
      "and failover gaps for each of --ttls) and scale (memory, write rate, idle CPU and restart",
      "time with --files files of 4 KiB, then one master with synthetic chunkservers). The defaults",
      "of scale need 14 GB of disk and 8 GB of RAM.",
      "The workload erasure (stored size, CPU time and reads under --scheme) also runs alone.",
      "",
      "With --scenario, scale instead runs a real master with synthetic chunkservers and clients in",
      "simulated time. The scenarios, each with what --count sets and its default: allocate (4000",
      "chunks), large-files (10000 chunks per file), cache (25000 paths per client), mounts (20000),",
      "writers (20000), leases (30000), delete (1000000 files), repair (100000 lost replicas), dense",
      "(4000000 replicas on one server), stripes (100000 chunks), failover (10000 open chunks),",
      "snapshots (1000000 files) and leader (10000000 files). The defaults need a heap of 5 GB: set",
      "LEASEFS_OPTS=-Xmx5g.",
      "",
      "Examples:",
      "  leasefs bench w1 r1",
      "  leasefs bench --mini --warm-up w1 r1  # on a cluster of its own",
      "  leasefs bench ttl                     # renewals and gaps for four T: some minutes",
      "  leasefs bench a1 --operations 2000 --json"
    })
public final class BenchCommand extends BaseCommand {
  private static final String TTL = "ttl";
  private static final String SCALE = "scale";
  private static final String MASTERS = "masters";
  private static final String TLS = "tls";
  private static final String ERASURE = "erasure";
  private static final List<String> ALONE = List.of(TTL, SCALE, MASTERS, TLS, ERASURE);
  private static final int NODES = 4;

  @Option(
      names = "--size",
      paramLabel = "SIZE",
      description = "Total of sequential writes and reads. Default: 1GiB.")
  private String size = "1GiB";

  @Option(
      names = "--operations",
      paramLabel = "N",
      description = "Positional reads and appends. Default: 5000.")
  private int operations = 5000;

  @Option(
      names = "--files",
      paramLabel = "N",
      description = "Small and empty files. Default: 10000, or 1000000 for 'scale'.")
  private Optional<Integer> files = Optional.empty();

  @Option(
      names = "--servers",
      paramLabel = "N",
      description = "Synthetic chunkservers for 'scale'. Default: 1000.")
  private int servers = 1000;

  @Option(
      names = "--chunks",
      paramLabel = "N",
      description = "Synthetic chunks for 'scale'; 0 skips that part. Default: 10000000.")
  private long chunks = 10_000_000;

  @Option(
      names = "--scenario",
      paramLabel = "NAME",
      split = ",",
      description = "Scenarios for 'scale' to run in simulated time, or 'all'.")
  private List<String> scenarios = new ArrayList<>();

  @Option(
      names = "--count",
      paramLabel = "N",
      description = "Size of each scenario. Default: see below.")
  private Optional<Integer> count = Optional.empty();

  @Option(
      names = "--window",
      paramLabel = "DURATION",
      description = "Longest simulated time for which a scenario repairs or encodes. Default: 20s.")
  private Optional<String> window = Optional.empty();

  @Option(
      names = "--replication",
      paramLabel = "N",
      description = "Replicas. Default: the cluster's.")
  private int replication;

  @Option(names = "--warm-up", description = "Run each once before, not counted.")
  private boolean warmUp;

  @Option(names = "--mini", description = "On a mini-cluster of its own, removed at the end.")
  private boolean mini;

  @Option(
      names = "--ttls",
      paramLabel = "T",
      split = ",",
      defaultValue = "1s,3s,10s,30s",
      description = "Lease times for 'ttl'. Default: 1s,3s,10s,30s.")
  private List<String> ttls = new ArrayList<>();

  @Option(
      names = "--scheme",
      paramLabel = "SCHEME",
      description = "Erasure coding scheme for 'erasure'. Default: rs-3-2.")
  private String scheme = "rs-3-2";

  @Parameters(paramLabel = "WORKLOAD", arity = "0..*", description = "Workloads to run.")
  private List<String> workloads = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    for (String workload : workloads) {
      boolean alone = ALONE.contains(workload);
      if (alone && workloads.size() > 1) {
        throw invalid("'" + workload + "' cannot be combined with other workloads", "run it alone");
      }
      if (!alone && !Bench.DEFAULT.contains(workload) && !Bench.OPTIONAL.contains(workload)) {
        throw invalid(
            "no workload named '" + workload + "'",
            "one of: " + String.join(" ", Iterables.concat(Bench.DEFAULT, ALONE, Bench.OPTIONAL)));
      }
    }
    atLeastOne("--operations", operations);
    files.ifPresent(number -> atLeastOne("--files", number));
    atLeastOne("--size in MiB", Quantities.parseSize(size) >> 20);
    if (replication < 0 || replication > 16) {
      throw invalid("--replication: 1 to 16, not " + replication);
    }
    if (!scenarios.isEmpty() || count.isPresent() || window.isPresent()) {
      return runScenarios();
    }
    if (workloads.contains(TTL)) {
      return ttlTable();
    }
    if (workloads.contains(MASTERS)) {
      new MastersBench(files.orElse(10_000), out()::event).run();
      return ExitCode.DONE;
    }
    if (workloads.contains(TLS)) {
      TlsBench.run((int) (Quantities.parseSize(size) >> 20), replication, out()::event);
      return ExitCode.DONE;
    }
    if (workloads.contains(ERASURE)) {
      new ErasureBench(
              ErasureScheme.parse(scheme), (int) (Quantities.parseSize(size) >> 20), out()::event)
          .run();
      return ExitCode.DONE;
    }
    if (workloads.contains(SCALE)) {
      return scale();
    }
    if (!mini) {
      return measure(settings().clientConfig(), Meter.LOCAL);
    }
    try (MiniCluster own =
        MiniCluster.start(
            MiniConfig.inNewFolder("leasefs-bench-", false, NODES, List.of(), List.of()))) {
      return measure(own.clientConfig(), Meter.of(own));
    }
  }

  private static void atLeastOne(String option, long value) {
    requireRange(option, value, 1, Integer.MAX_VALUE);
  }

  private static void requireRange(String option, long value, int min, int max) {
    if (value < min || value > max) {
      throw invalid(option + ": " + value + " is out of range", "use " + min + " to " + max);
    }
  }

  private int scale() throws IOException, InterruptedException {
    ScaleBench real = new ScaleBench(files.orElse(1_000_000), out()::event);
    SyntheticCluster synthetic =
        chunks == 0 ? null : new SyntheticCluster(servers, chunks, out()::event);
    real.run();
    if (synthetic != null) {
      synthetic.run();
    }
    return ExitCode.DONE;
  }

  private int runScenarios() {
    if (scenarios.isEmpty() || !workloads.contains(SCALE)) {
      throw invalid(
          "--scenario, --count and --window are for the scenarios of 'scale'",
          "for example: leasefs bench scale --scenario repair");
    }
    List<Scenario> chosen =
        scenarios.stream().flatMap(name -> Scenario.named(name).stream()).toList();
    requireRange("--servers", servers, Scenario.MIN_SERVERS, Scenario.MAX_SERVERS);
    count.ifPresent(
        number -> requireRange("--count", number, Scenario.MIN_COUNT, Scenario.MAX_COUNT));
    Duration longest = Duration.ofNanos(Quantities.parseDuration(window.orElse("20s")));
    requireRange("--window in seconds", longest.toSeconds(), 1, Integer.MAX_VALUE);
    for (Scenario scenario : chosen) {
      scenario.run(servers, count, longest, out()::event);
    }
    return ExitCode.DONE;
  }

  private int ttlTable() throws IOException, InterruptedException {
    List<Long> times = ttls.stream().map(ttl -> LeaseTimes.parse("--ttls", ttl)).toList();
    TtlTable table = new TtlTable(this::note);
    if (!out().isJson()) {
      TtlTable.heading().forEach(line -> out().line(line));
      out().flush();
    }
    boolean passed = true;
    for (long ttl : times) {
      TtlTable.Row row = table.row(ttl);
      out().event(row.json(), row.markdown());
      passed &= row.failover().passed();
    }
    return passed ? ExitCode.DONE : ExitCode.CHECK_FAILED;
  }

  private int measure(LeaseFsConfig config, Meter meter) throws IOException, InterruptedException {
    int mebibytes = (int) (Quantities.parseSize(size) >> 20);
    try (LeaseFs client = LeaseFs.connect(config);
        Bench bench =
            new Bench(
                new ClientTarget(client, () -> LeaseFs.connect(config), replication),
                meter,
                mebibytes,
                operations,
                files.orElse(10_000))) {
      for (String workload : workloads.isEmpty() ? Bench.DEFAULT : workloads) {
        if (warmUp) {
          var _ = bench.run(workload);
        }
        for (BenchResult result : bench.run(workload)) {
          out().event(result.json(workload), result.line(workload));
        }
      }
    }
    return ExitCode.DONE;
  }
}
