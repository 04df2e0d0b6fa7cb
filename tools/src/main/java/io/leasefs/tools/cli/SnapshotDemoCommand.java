package io.leasefs.tools.cli;

import io.leasefs.tools.demo.DemoResult;
import io.leasefs.tools.demo.DemoStage;
import io.leasefs.tools.demo.SnapshotDemo;
import picocli.CommandLine.Command;

/** {@code leasefs demo snapshot}. */
@Command(
    name = "snapshot",
    description = "Take snapshots under load, kill a primary and delete the source.",
    footer =
        """
        Passes if each snapshot is one instant with all earlier writes and never changes, no
        writer gets an error, and deleting everything frees all chunks.

        Examples:
          leasefs demo snapshot
          leasefs demo snapshot --ttl 3s --json
        """)
final class SnapshotDemoCommand extends ScenarioCommand {
  @Override
  DemoResult run(DemoStage stage) throws Exception {
    return new SnapshotDemo(stage).run();
  }
}
