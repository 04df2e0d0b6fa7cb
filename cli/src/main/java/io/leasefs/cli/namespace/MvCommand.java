package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.Destination;
import io.leasefs.cli.output.FileRows;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs mv}. */
@Command(
    description = "Move or rename files and directories.",
    footer =
        """

        Examples:
          leasefs touch /a /b && leasefs mkdir -p /archive
          leasefs mv /a /c
          leasefs mv /b /c /archive
        """)
final class MvCommand extends BaseCommand {
  @Option(names = "-f", description = "Replace an existing file; the old one goes to the trash.")
  private boolean force;

  @Parameters(
      paramLabel = "SRC... DST",
      arity = "2..*",
      hideParamSyntax = true,
      description = "Sources, then a new name or an existing directory.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    String typed = paths.getLast();
    List<String> sources = paths.subList(0, paths.size() - 1);
    Destination destination = new Destination(typed, isDirectory(typed), sources.size());
    return each(
        sources,
        source -> {
          boolean mayEndInSlash = typed.endsWith("/") && client().stat(source.text()).folder();
          FilePath to = FilePath.parse(destination.of(source.name(), mayEndInSlash));
          try {
            out().answer(FileRows.json(client().rename(source.text(), to.text(), force)), "");
          } catch (LeaseFsException e) {
            throw e.code() == ErrorCode.ALREADY_EXISTS && e.hint() == null && !force
                ? e.hinting("replace a file with -f: the old one goes to the trash")
                : e;
          }
        });
  }

  private boolean isDirectory(String path) {
    return client().find(path).filter(FileStatus::folder).isPresent();
  }
}
