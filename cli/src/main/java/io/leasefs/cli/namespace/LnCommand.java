package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.Destination;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.common.model.FileStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Create a hard or symbolic link.",
    footer =
        """

        A hard link is another name of the same file.
        A mount follows symbolic links. Commands list, copy, move and remove the link itself.

        Examples:
          leasefs mkdir -p /releases/2
          leasefs ln -s 2 /releases/current
          leasefs touch /releases/2/notes
          leasefs ln /releases/2/notes /releases/notes
        """)
final class LnCommand extends BaseCommand {
  @Option(
      names = {"-s", "--symbolic"},
      description = "Create a symbolic link instead of a hard link.")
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

    boolean directory = client().find(path).filter(FileStatus::folder).isPresent();
    String name = target.replaceFirst("/+$", "").replaceFirst("(?s).*/", "");
    String link = new Destination(path, directory, 1).of(name, /* sourceIsDirectory= */ false);
    FileStatus created =
        symbolic ? client().createSymlink(link, target) : client().createLink(link, target);
    out().changed(created);
    return ExitCode.DONE;
  }
}
