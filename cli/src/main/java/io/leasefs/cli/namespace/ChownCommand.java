package io.leasefs.cli.namespace;

import java.util.ArrayList;
import java.util.List;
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

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "PATH",
      description = "Files and directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  int walk() throws Exception {
    return change(OwnerText.parse(owner), paths);
  }
}
