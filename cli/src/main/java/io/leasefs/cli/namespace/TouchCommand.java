package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.Umask;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Create empty files, or update modification times.",
    footer =
        """

        Examples:
          leasefs touch /a
          leasefs touch -p /new/directory/file
        """)
final class TouchCommand extends BaseCommand {
  @Option(
      names = {"-p", "--parents"},
      description = "Create missing parent directories.")
  private boolean parents;

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Files.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    return each(
        paths,
        path -> {
          client()
              .touch(path.text(), Umask.newFile().withParents(parents), System.currentTimeMillis());
          if (out().isJson()) {
            out().changed(client().stat(path.text()));
          }
        });
  }
}
