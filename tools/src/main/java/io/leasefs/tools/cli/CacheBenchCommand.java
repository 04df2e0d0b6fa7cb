package io.leasefs.tools.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.bench.CacheBench;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs bench cache}. */
@Command(
    name = "cache",
    description = "Compare stat and open with and without the metadata cache.",
    footer = {"", "Examples:", "  leasefs bench cache", "  leasefs bench cache --mini --json"})
final class CacheBenchCommand extends BaseCommand {
  @Option(
      names = "--operations",
      paramLabel = "N",
      description = "Uncached calls to measure, after as many to warm up. Default: 30000.")
  private int operations = 30_000;

  @Option(names = "--mini", description = "Use a temporary mini-cluster.")
  private boolean mini;

  @Override
  protected int run() throws IOException {
    if (operations < 1) {
      throw invalid("--operations must be at least 1, not " + operations);
    }
    if (!mini) {
      return measure(settings().clientConfig());
    }
    try (MiniCluster cluster =
        MiniCluster.start(
            MiniConfig.inNewFolder("leasefs-bench-", false, 2, List.of(), List.of()))) {
      return measure(cluster.clientConfig());
    }
  }

  private int measure(LeaseFsConfig config) {
    CacheBench.run(config, operations, out()::event);
    return ExitCode.DONE;
  }
}
