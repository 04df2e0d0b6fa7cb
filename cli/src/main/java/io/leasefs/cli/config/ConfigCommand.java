package io.leasefs.cli.config;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.Settings;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Table;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    description = "Show the settings of the command line.",
    subcommands = ConfigCommand.View.class,
    footer =
        """

        A setting comes from its option, then from the environment (LEASEFS_MASTER,
        LEASEFS_CONTEXT, LEASEFS_TIMEOUT, LEASEFS_DEADLINE, LEASEFS_OUTPUT), then from the
        configuration file: $LEASEFS_CONFIG, or leasefs/config.yaml in $XDG_CONFIG_HOME or
        ~/.config.

        The file's keys are current, previous, timeout, deadline, output, rack and contexts. Each
        context has masters, and optionally cluster (the expected id), tls-cert, tls-key, tls-ca
        and folder (the data of a mini-cluster).

        Examples:
          leasefs config view
          leasefs config view --sources
        """)
final class ConfigCommand extends CommandGroup {
  @Command(
      name = "view",
      description = "Print each setting and its value.",
      footer = {"", "Examples:", "  leasefs config view", "  leasefs config view --sources"})
  static final class View extends BaseCommand {
    @Option(names = "--sources", description = "Show where each value came from.")
    private boolean sources;

    @Override
    protected int run() {
      new Table<>(Settings.KEYS, this::json)
          .column("KEY", key -> key)
          .column("VALUE", key -> settings().value(key).text())
          .columnIf(sources, "SOURCE", key -> settings().value(key).source())
          .print(out());
      return ExitCode.DONE;
    }

    private Map<String, Object> json(String key) {
      Settings.Sourced value = settings().value(key);
      return Json.object(
          "key", key, "value", value.text(), "source", sources ? value.source() : null);
    }
  }
}
