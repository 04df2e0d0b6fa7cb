package io.leasefs.cluster.cli;

import io.leasefs.cluster.demo.ConcurrentDemo;
import io.leasefs.cluster.demo.DemoResult;
import io.leasefs.cluster.demo.DemoStage;
import picocli.CommandLine.Command;

/** {@code leasefs demo concurrent}. */
@Command(
    name = "concurrent",
    description = "Overwrite one region from several clients and kill the primary.",
    footer =
        """

        Examples:
          leasefs demo concurrent
          leasefs demo concurrent --json
        """)
final class ConcurrentDemoCommand extends ScenarioCommand {
  @Override
  DemoResult run(DemoStage stage) throws Exception {
    return new ConcurrentDemo(stage).run();
  }
}
