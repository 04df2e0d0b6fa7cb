package io.leasefs.tools.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.bench.SnapshotBench;
import io.leasefs.tools.torture.run.Distribution;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs bench snapshot}. */
@Command(
    name = "snapshot",
    description = "Measure restores in a large tree, on a temporary mini-cluster.",
    footer =
        """

        'leasefs restore --at' undoes one change at a time, which fails if it takes 10 s.
        The default needs 4 GB of RAM.

        Examples:
          leasefs bench snapshot
          leasefs bench snapshot --files 100000 --json
        """)
final class SnapshotBenchCommand extends BaseCommand {
  @Option(names = "--files", paramLabel = "N", description = "In the tree. Default: 1000000.")
  private int files = 1_000_000;

  @Override
  protected int run() throws IOException, InterruptedException {
    if (files < 1) {
      throw invalid("--files must be at least 1");
    }
    try (MiniCluster cluster = startCluster(files);
        LeaseFs client = cluster.connect()) {
      SnapshotBench.restores(cluster, client, files, Distribution.launcher(), out()::event);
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
