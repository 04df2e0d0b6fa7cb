package io.leasefs.tools.cli;

import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.demo.DemoResult;
import io.leasefs.tools.demo.DemoStage;
import io.leasefs.tools.demo.MasterDemo;
import picocli.CommandLine.Command;

/** {@code leasefs demo master}. */
@Command(
    name = "master",
    description = "Kill the leader of three masters under load.",
    footer =
        """
        Passes if nothing is lost or doubled, writes pause for less than 200 ms, metadata
        changes pause for less than 2 s, and a lock stays held.

        Examples:
          leasefs demo master
          leasefs demo master --ttl 5s --json
        """)
final class MasterDemoCommand extends ScenarioCommand {
  @Override
  MiniConfig configure(MiniConfig config) {
    return config.withMasters(3);
  }

  @Override
  DemoResult run(DemoStage stage) throws InterruptedException {
    return new MasterDemo(stage).run();
  }
}
