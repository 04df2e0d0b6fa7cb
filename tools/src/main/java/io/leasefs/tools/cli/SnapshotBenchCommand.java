package io.leasefs.tools.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.bench.SnapshotBench;
import io.leasefs.tools.torture.run.Distribution;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs bench snapshot}. */
@Command(
    name = "snapshot",
    description = "Measure snapshots and restores, on a temporary mini-cluster.",
    footer =
        """

        pause: how long an appender waits while its directory is snapshotted. file: a snapshot
        of one large file, against a copy of it. tree: snapshots of many small files, and their
        effect on other clients. restore: 'leasefs restore --at' undoes one change in the
        largest tree, which fails if it takes 10 s. The defaults need 21 GiB of disk and 4 GB
        of RAM.

        Examples:
          leasefs bench snapshot
          leasefs bench snapshot tree --files 10000,100000 --json
        """)
final class SnapshotBenchCommand extends BaseCommand {
  /** In the order in which they run. */
  enum Part {
    PAUSE,
    TREE,
    RESTORE,
    FILE
  }

  @Option(names = "--size", paramLabel = "SIZE", description = "The large file. Default: 10GiB.")
  private String size = "10GiB";

  @Option(
      names = "--files",
      paramLabel = "N",
      split = ",",
      defaultValue = "100000,1000000",
      description = "Files in the tree at each snapshot. Default: 100000,1000000.")
  private List<Integer> files = new ArrayList<>();

  @Parameters(
      paramLabel = "PART",
      arity = "0..*",
      description = "pause, tree, restore or file. Default: all.")
  private List<Part> parts = new ArrayList<>();

  @Override
  protected int run() throws IOException, InterruptedException {
    long bytes = Quantities.parseSize(size);
    List<Integer> sizes = files.stream().sorted().distinct().toList();
    if (bytes < 1 || sizes.isEmpty() || sizes.getFirst() < 1) {
      throw invalid("--size and --files must be at least 1");
    }
    try (MiniCluster cluster = startCluster(sizes.getLast());
        LeaseFs client = cluster.connect()) {
      SnapshotBench bench = new SnapshotBench(cluster, client, out()::event);
      for (Part part : Part.values()) {
        if (parts.isEmpty() || parts.contains(part)) {
          switch (part) {
            case PAUSE -> bench.appenderPause();
            case TREE -> bench.trees(sizes);
            case RESTORE -> bench.restores(sizes.getLast(), Distribution.launcher());
            case FILE -> bench.largeFile(bytes);
          }
        }
      }
    }
    return ExitCode.DONE;
  }

  /** Starts a temporary cluster with the heap for so many files. */
  static MiniCluster startCluster(int files) throws IOException {
    return MiniCluster.start(
        MiniConfig.inNewFolder("leasefs-bench-", false, 3, List.of(), List.of("--scrub-rate", "0"))
            .withJvmFlags("-Xmx" + (512 + files / 500) + "m"));
  }
}
