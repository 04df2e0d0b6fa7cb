package io.leasefs.tools.cli;

import io.leasefs.tools.demo.DelegationDemo;
import io.leasefs.tools.demo.DemoResult;
import io.leasefs.tools.demo.DemoStage;
import picocli.CommandLine.Command;

/** {@code leasefs demo delegation}. */
@Command(
    name = "delegation",
    description = "Recall a delegated directory, then freeze its holder and see it fenced.",
    footer = {
      "",
      "Examples:",
      "  leasefs demo delegation",
      "  leasefs demo delegation --ttl 5s --json"
    })
final class DelegationDemoCommand extends ScenarioCommand {
  @Override
  DemoResult run(DemoStage stage) throws Exception {
    return new DelegationDemo(stage).run();
  }
}
