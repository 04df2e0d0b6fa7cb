package io.leasefs.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

@Command(
    description = "Show the help of a command, or the list of commands.",
    footer =
        """

        Examples:
          leasefs help put
          leasefs help --all
          leasefs help options
          leasefs help lease timeline
        """)
final class HelpCommand implements Runnable {
  @Spec @Nullable CommandSpec spec;

  @Option(
      names = {"-a", "--all"},
      description = "List all commands.")
  private boolean all;

  @Parameters(
      paramLabel = "COMMAND",
      arity = "0..*",
      description = "A command, 'options' for the global options, or 'exit-codes'.")
  private List<String> words = new ArrayList<>();

  private final CommandCatalogue catalogue;

  HelpCommand(CommandCatalogue catalogue) {
    this.catalogue = catalogue;
  }

  @Override
  public void run() {
    CommandLine root = Objects.requireNonNull(spec).root().commandLine();
    root.getOut().print(page(root));
    root.getOut().flush();
  }

  private String page(CommandLine root) {
    return switch (String.join(" ", words)) {
      case "" -> all ? catalogue.allCommands(root) : root.getUsageMessage();
      case "options" -> "Options of all commands:\n" + root.getHelp().optionList();
      case "exit-codes" -> ExitCodeHelp.page();
      default -> command(root).getUsageMessage();
    };
  }

  private CommandLine command(CommandLine root) {
    CommandLine page = root;
    for (int i = 0; i < words.size(); i++) {
      CommandLine below = page.getSubcommands().get(words.get(i));
      if (below == null) {
        throw new UnmatchedArgumentException(page, words.subList(i, words.size()));
      }
      page = below;
    }
    return page;
  }
}
