package io.leasefs.cli.namespace;

import java.util.ArrayList;
import java.util.List;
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

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "PATH",
      description = "Files and directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  int walk() throws Exception {
    return change(OwnerText.parse(":" + group), paths);
  }
}
