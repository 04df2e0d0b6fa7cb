package io.leasefs.tools.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.tools.bench.ChangesBench;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs bench changes}. */
@Command(
    name = "changes",
    description = "Measure following a directory, on a temporary mini-cluster.",
    footer =
        """

        delay: the time until a follower has a change. load: the rate of creation with
        followers, as a ratio to the rate without any. They first follow a directory each, of
        which one is busy, and then all follow the busy one, with a tenth of the operations.
        find: the time to read 100 changes in a large tree, and in a small directory beside
        it whose cursor is older than that tree. The defaults need 4 GB of RAM.

        Examples:
          leasefs bench changes
          leasefs bench changes find --files 100000 --json
        """)
final class ChangesBenchCommand extends BaseCommand {
  /** In the order in which they run. */
  enum Part {
    DELAY,
    LOAD,
    FIND
  }

  @Option(
      names = "--operations",
      paramLabel = "N",
      description = "Files to create in each round of delay and load. Default: 5000.")
  private int operations = 5_000;

  @Option(names = "--followers", paramLabel = "N", description = "For load. Default: 1000.")
  private int followers = 1_000;

  @Option(names = "--files", paramLabel = "N", description = "For find. Default: 1000000.")
  private int files = 1_000_000;

  @Parameters(
      paramLabel = "PART",
      arity = "0..*",
      description = "delay, load or find. Default: all.")
  private List<Part> parts = new ArrayList<>();

  @Override
  protected int run() throws IOException, InterruptedException {
    if (operations < 100 || files < 100 || followers < 1) {
      throw invalid("--operations and --files must be at least 100, and --followers at least 1");
    }
    try (MiniCluster cluster = SnapshotBenchCommand.startCluster(files);
        LeaseFs writer = cluster.connect();
        LeaseFs reader = cluster.connect()) {
      ChangesBench bench = new ChangesBench(writer, reader, out()::event);
      for (Part part : Part.values()) {
        if (parts.isEmpty() || parts.contains(part)) {
          switch (part) {
            case DELAY -> bench.delay(operations);
            case LOAD -> bench.load(operations, followers);
            case FIND -> bench.find(files);
          }
        }
      }
    }
    return ExitCode.DONE;
  }
}
