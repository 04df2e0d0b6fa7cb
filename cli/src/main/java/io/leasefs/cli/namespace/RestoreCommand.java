package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Printable;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    description = "Restore the last removed version of a path from the trash.",
    footer =
        """

        Examples:
          leasefs touch /a && leasefs rm /a
          leasefs restore /a
        """)
class RestoreCommand extends BaseCommand {
  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Original paths.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    return each(
        paths,
        path -> {
          try {
            out().changed(client().restore(path.text()));
          } catch (LeaseFsException e) {
            if (e.code() == ErrorCode.NOT_FOUND
                && e.hint() == null
                && !client().exists(path.parent().text())) {
              String parent = Printable.shellWord(path.parent().text());
              throw e.hinting(
                  "restore "
                      + parent
                      + " or one above it if 'leasefs trash ls' lists it; otherwise run 'leasefs mkdir -p "
                      + parent
                      + "' first");
            }
            throw e.code() == ErrorCode.ALREADY_EXISTS && e.hint() == null
                ? e.hinting("move it away first: 'leasefs mv " + path + " OTHER'")
                : e;
          }
        });
  }
}
