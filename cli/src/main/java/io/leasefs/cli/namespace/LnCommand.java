package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.Destination;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.FileRows;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Create a symbolic link.",
    footer =
        """

        A mount follows links. Commands list, copy, move and remove the link itself.

        Examples:
          leasefs mkdir -p /releases/2
          leasefs ln -s 2 /releases/current
        """)
final class LnCommand extends BaseCommand {
  @Option(
      names = {"-s", "--symbolic"},
      description = "Required, because there are no hard links.")
  private boolean symbolic;

  @Parameters(index = "0", paramLabel = "TARGET", description = "What the link points to.")
  private String target = "";

  @Parameters(
      index = "1",
      paramLabel = "PATH",
      description = "A new name, or an existing directory.")
  private String path = "";

  @Override
  protected int run() {
    if (!symbolic) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "hard links are not supported",
          "create a symbolic link with -s, or a copy that shares data with 'leasefs cp --reflink'");
    }
    boolean directory = client().find(path).filter(FileStatus::folder).isPresent();
    String name = target.replaceFirst("/+$", "").replaceFirst("(?s).*/", "");
    String link = new Destination(path, directory, 1).of(name, false);
    out().answer(FileRows.json(client().createSymlink(link, target)), "");
    return ExitCode.DONE;
  }
}
