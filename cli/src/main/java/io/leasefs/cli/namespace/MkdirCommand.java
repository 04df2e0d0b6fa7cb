package io.leasefs.cli.namespace;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.common.model.FileStatus;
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
      description = "Mode of a new directory, as for chmod. Default: 755")
  private String mode = "755";

  @Option(
      names = "--owner",
      paramLabel = "OWNER[:GROUP]",
      description = "Then give the directory to this owner, as chown does.")
  private @Nullable String owner;

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    int bits = ModeText.apply(mode, 0755, true);
    OwnerText newOwner = owner == null ? null : OwnerText.parse(owner);
    return each(
        paths,
        path -> {
          FileStatus created = client().mkdir(path.text(), parents, bits);
          out().changed(newOwner == null ? created : newOwner.applyTo(client(), created));
        });
  }
}
