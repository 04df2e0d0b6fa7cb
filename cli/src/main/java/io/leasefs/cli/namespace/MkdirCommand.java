package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.Umask;
import io.leasefs.client.copy.PreparedEntries;
import io.leasefs.common.api.PathChange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Create directories.",
    footer =
        """

        Examples:
          leasefs mkdir /logs
          leasefs mkdir -p /logs/2026/11
          leasefs mkdir -p --owner etl /user/etl    # a home directory
          leasefs mkdir --mode 1777 /scratch        # for everyone
        """)
final class MkdirCommand extends BaseCommand {
  @Option(
      names = {"-p", "--parents"},
      description = "Create missing parents; an existing directory is not an error.")
  private boolean parents;

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      description =
          "Mode of a new directory, as for chmod. Default: 755 less the umask, or what a default ACL gives.")
  private @Nullable String mode;

  @Option(
      names = "--owner",
      paramLabel = "OWNER[:GROUP]",
      description = "Give the directory to this owner, as chown does.")
  private @Nullable String owner;

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    int bits =
        mode == null ? Umask.newDirectory() : ModeText.apply(mode, 0755, /* directory= */ true);
    List<PathChange> settings =
        owner == null ? List.of() : List.of(OwnerText.parse(owner).change());
    return each(
        paths,
        path ->
            out().changed(new PreparedEntries(client(), settings).directory(path, parents, bits)));
  }
}
