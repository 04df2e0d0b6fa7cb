package io.leasefs.cli.namespace;

import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.output.FileRows;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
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
final class ChownCommand extends WalkingCommand {
  @Option(names = "-R", description = "Change directories and their contents.")
  private boolean recursive;

  @Mixin private GlobOption glob = new GlobOption();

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
    OwnerText newOwner = OwnerText.parse(owner);
    return each(
        glob.expand(this, paths),
        path ->
            TreeWalk.walk(
                client().stat(path.text()),
                recursive ? Integer.MAX_VALUE : 0,
                this::listOrSkip,
                (entry, _, _) ->
                    doOrSkip(
                        () -> out().answer(FileRows.json(newOwner.applyTo(client(), entry)), ""))));
  }
}
