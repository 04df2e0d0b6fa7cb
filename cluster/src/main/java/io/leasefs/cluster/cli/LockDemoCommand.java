package io.leasefs.cluster.cli;

import io.leasefs.cluster.demo.DemoResult;
import io.leasefs.cluster.demo.DemoStage;
import io.leasefs.cluster.demo.LockDemo;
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
