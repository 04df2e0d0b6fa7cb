package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.Destination;
import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.command.TargetOptions;
import io.leasefs.client.copy.Moves;
import io.leasefs.common.api.PathChange.Rename;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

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
  @Option(
      names = {"-f", "--force"},
      description =
          "Replace an existing file; the old one goes to the trash, or becomes an old version.")
  private boolean force;

  @Option(
      names = {"-n", "--no-clobber"},
      description = "Skip a source whose target exists.")
  private boolean keepExisting;

  @Mixin private TargetOptions target = new TargetOptions();
  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(
      paramLabel = "SRC... DST",
      arity = "1..*",
      hideParamSyntax = true,
      description = "Sources, then a new name or an existing directory.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    String typed = target.typed(paths);
    List<String> sources = glob.expand(this, target.sources(paths));
    Destination destination = target.destination(this, paths, sources.size());
    Rename.Mode mode = force && !keepExisting ? Rename.Mode.REPLACE : Rename.Mode.NO_REPLACE;
    return each(
        sources,
        source -> {
          boolean mayEndInSlash = typed.endsWith("/") && client().stat(source.text()).folder();
          FilePath to = FilePath.parse(destination.of(source.name(), mayEndInSlash));
          try {
            out().changed(new Moves(client()).move(source.text(), to.text(), mode));
          } catch (LeaseFsException e) {
            if (keepExisting && e.code() == ErrorCode.ALREADY_EXISTS) {
              return;
            }
            throw e.code() == ErrorCode.ALREADY_EXISTS && e.hint() == null && !force
                ? e.hinting("replace a file with -f: 'leasefs history' then lists the old one")
                : e;
          }
        });
  }
}
