package io.leasefs.cli.namespace;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    description = "Change the group of files and directories.",
    footer =
        """

        Examples:
          leasefs mkdir -p /reports
          leasefs chgrp -R analytics /reports
        """)
final class ChgrpCommand extends OwnershipCommand {
  @Parameters(index = "0", paramLabel = "GROUP", description = "The new group.")
  private String group = "";

  @Override
  int walk() throws Exception {
    return change(OwnerText.parse(":" + group));
  }
}
