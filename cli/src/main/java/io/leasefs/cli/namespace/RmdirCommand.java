package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    description = "Remove empty directories.",
    footer =
        """

        Examples:
          leasefs mkdir -p /old/empty
          leasefs rmdir /old/empty /old
        """)
final class RmdirCommand extends BaseCommand {
  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Empty directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    return each(
        paths,
        path -> {
          if (!client().stat(path.text()).folder()) {
            throw new LeaseFsException(
                ErrorCode.NOT_A_DIRECTORY,
                path + ": not a directory",
                "remove a file with 'leasefs rm " + path + "'");
          }
          client().delete(path.text(), /* recursive= */ false, /* skipTrash= */ true);
          out().jsonAnswer("removed", path.text());
        });
  }
}
