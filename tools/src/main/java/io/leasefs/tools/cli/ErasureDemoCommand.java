package io.leasefs.tools.cli;

import io.leasefs.tools.demo.DemoResult;
import io.leasefs.tools.demo.DemoStage;
import io.leasefs.tools.demo.ErasureDemo;
import picocli.CommandLine.Command;

/** {@code leasefs demo erasure}. */
@Command(
    name = "erasure",
    description = "Erasure code a tree, kill two servers, read it and rebuild.",
    footer =
        """
        Passes if the tree shrinks to 5/3 of its length, every byte can be read without the two
        servers, and all stripes are rebuilt.

        Examples:
          leasefs demo erasure
          leasefs demo erasure --ttl 3s --json
        """)
final class ErasureDemoCommand extends ScenarioCommand {
  @Override
  int chunkServers() {
    return ErasureDemo.CHUNK_SERVERS;
  }

  @Override
  DemoResult run(DemoStage stage) throws Exception {
    return new ErasureDemo(stage).run();
  }
}
