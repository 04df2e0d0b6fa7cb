package io.leasefs.tools.cli;

import io.leasefs.tools.demo.DemoResult;
import io.leasefs.tools.demo.DemoStage;
import io.leasefs.tools.demo.LockDemo;
import picocli.CommandLine.Command;

/** {@code leasefs demo lock}. */
@Command(
    name = "lock",
    description = "Freeze a lock holder past its TTL and see its late write refused.",
    footer = {"", "Examples:", "  leasefs demo lock", "  leasefs demo lock --ttl 5s --json"})
final class LockDemoCommand extends ScenarioCommand {
  @Override
  DemoResult run(DemoStage stage) throws Exception {
    return new LockDemo(stage).run();
  }
}
