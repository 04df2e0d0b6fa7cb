package io.leasefs.tools.cli;

import io.leasefs.tools.demo.ConcurrentDemo;
import io.leasefs.tools.demo.DemoResult;
import io.leasefs.tools.demo.DemoStage;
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
