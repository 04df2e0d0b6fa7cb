package io.leasefs.cli.namespace;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    description = "Change the owner and group of files and directories.",
    footer =
        """
        In secure mode, only an administrator can change the owner. An owner can change the
        group to one of their own.

        Examples:
          leasefs mkdir -p /reports
          leasefs chown etl /reports
          leasefs chown -R :analytics /reports
        """)
final class ChownCommand extends OwnershipCommand {
  @Parameters(index = "0", paramLabel = "OWNER", description = "OWNER, OWNER:GROUP or :GROUP.")
  private String owner = "";

  @Override
  int walk() throws Exception {
    return change(OwnerText.parse(owner));
  }
}
