package io.leasefs.cluster.cli;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Placeholders that list the services in help and completion. {@code LeaseFsMain} starts a service
 * before the command line is parsed, because it has its own settings and {@code --help}.
 */
public abstract class ServiceCommand extends BaseCommand {
  @Parameters(paramLabel = "SETTING", description = "See 'leasefs <service> --help'.")
  private List<String> settings = new ArrayList<>();

  @Override
  protected int run() {
    out().line("put the name of the service first: leasefs master|chunkserver " + settings);
    return ExitCode.USAGE;
  }

  @Command(
      description = "Run a master; see 'leasefs master --help'.",
      footer = {
        "",
        "Examples:",
        "  leasefs master --id 1 --data data/master",
        "  leasefs master --id 1 --data data/master --lease-ttl 5s"
      })
  public static final class MasterCommand extends ServiceCommand {}

  @Command(
      description = "Run a chunkserver; see 'leasefs chunkserver --help'.",
      footer = {
        "",
        "Examples:",
        "  leasefs chunkserver --name cs1 --data data/cs1 --master 127.0.0.1:9800",
        "  leasefs chunkserver --help"
      })
  public static final class ChunkServerCommand extends ServiceCommand {}
}
