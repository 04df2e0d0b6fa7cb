package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.FileRows;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs mkdir}. */
@Command(
    description = "Create directories.",
    footer =
        """

        Examples:
          leasefs mkdir /logs
          leasefs mkdir -p /logs/2026/11
        """)
final class MkdirCommand extends BaseCommand {
  @Option(
      names = "-p",
      description = "Create missing parents; an existing directory is not an error.")
  private boolean parents;

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    return each(
        paths, path -> out().answer(FileRows.json(client().mkdir(path.text(), parents, 0755)), ""));
  }
}
