package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs rm}. */
@Command(
    description = "Move files and directories to the trash.",
    footer =
        """

        Examples:
          leasefs touch -p /tmp/a /tmp/b
          leasefs rm /tmp/a                 # 'restore' brings it back
          leasefs rm --skip-trash /tmp/b    # permanently
          leasefs rm -r --yes /tmp
        """)
final class RmCommand extends BaseCommand {
  @Option(names = "-r", description = "Include directories and their contents.")
  private boolean recursive;

  @Option(names = "-f", description = "Ignore paths that do not exist.")
  private boolean force;

  @Option(names = "--skip-trash", description = "Delete permanently.")
  private boolean skipTrash;

  @Option(names = "--dry-run", description = "Only show what would be removed.")
  private boolean dryRun;

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Files and directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    return each(
        paths,
        path -> {
          FileStatus status;
          try {
            status = client().stat(path.text());
          } catch (LeaseFsException e) {
            if (force && e.code() == ErrorCode.NOT_FOUND) {
              return;
            }
            throw e;
          }
          if (status.folder() && !recursive) {
            throw new LeaseFsException(
                ErrorCode.IS_A_DIRECTORY,
                path + ": is a directory",
                "remove it and its contents with 'leasefs rm -r " + path + "'");
          }
          if (dryRun) {
            out().answer(Json.object("wouldRemove", path.text()), "would remove " + path);
            return;
          }
          if (status.folder()) {
            confirm("remove directory " + path + " and its contents");
          }
          client().delete(path.text(), recursive, skipTrash);
          out().answer(Json.object("removed", path.text(), "trash", !skipTrash), "");
        });
  }
}
