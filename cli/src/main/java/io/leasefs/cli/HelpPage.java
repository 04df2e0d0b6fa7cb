package io.leasefs.cli;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Renders a command's help: its own options and exit codes, and pointers to the global ones. */
final class HelpPage {
  private static final int WIDTH = 80;
  private static final String INDENT = "        ";
  private static final String EXAMPLES = "Examples:";

  private HelpPage() {}

  /** Installs this layout for the command's help. */
  static void configureHelp(CommandSpec spec) {
    UsageMessageSpec usage = spec.usageMessage();
    List<String> footer = reflow(usage.footer());
    usage.footer(footer.toArray(String[]::new));
    usage.footerHeading(footer.isEmpty() || footer.getFirst().isEmpty() ? "" : "%n");
    usage.synopsisHeading("");
    var sections = usage.sectionMap();
    sections.put(UsageMessageSpec.SECTION_KEY_SYNOPSIS, help -> synopsis(help.commandSpec()));
    sections.put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, help -> ownOptions(help) + shared());
    sections.put(
        UsageMessageSpec.SECTION_KEY_PARAMETER_LIST,
        help -> help.parameterList(layout(help), help.parameterLabelRenderer()));
    sections.put(
        UsageMessageSpec.SECTION_KEY_EXIT_CODE_LIST, help -> exitCodes(help.commandSpec()));
    usage.commandListHeading("%nCommands:%n");
  }

  private static String shared() {
    return String.format(
        "%nOptions of all commands (-m, -o, --json, -q, -v, --timeout, --yes and others):%n"
            + "see 'leasefs help options'%n");
  }

  private static String exitCodes(CommandSpec spec) {
    StringBuilder text =
        new StringBuilder("\nExit codes: those of all commands (see 'leasefs help exit-codes')");
    Map<String, String> own = ExitCodeHelp.of(spec.qualifiedName().replaceFirst("^leasefs ", ""));
    text.append(own.isEmpty() ? "\n" : ", and\n");
    own.forEach((code, meaning) -> text.append("  %-3s %s\n".formatted(code, meaning)));
    return text.toString();
  }

  private static String ownOptions(Help help) {
    return help.optionListExcludingGroups(
        own(help.commandSpec()),
        layout(help),
        null, // in declaration order
        help.parameterLabelRenderer());
  }

  private static Help.Layout layout(Help help) {
    CommandSpec spec = help.commandSpec();
    return help.createDefaultLayout(own(spec), spec.positionalParameters(), help.colorScheme());
  }

  private static List<OptionSpec> own(CommandSpec spec) {
    return spec.options().stream().filter(option -> !option.inherited()).toList();
  }

  private static String synopsis(CommandSpec spec) {
    List<String> words = new ArrayList<>(List.of("Usage: " + spec.qualifiedName()));
    for (OptionSpec option : own(spec)) {
      if (option.group() != null || option.usageHelp()) {
        continue;
      }
      String name = option.longestName() + (option.arity().max() == 0 ? "" : " " + label(option));
      String many = option.isMultiValue() ? "..." : "";
      words.add(option.required() ? name + many : "[" + name + "]" + many);
    }
    Set<ArgGroupSpec> groups = new LinkedHashSet<>(spec.argGroups());
    groups.forEach(group -> words.add(group.synopsis()));
    for (PositionalParamSpec parameter : spec.positionalParameters()) {
      String many = parameter.arity().max() > 1 && !parameter.hideParamSyntax() ? "..." : "";
      words.add(
          parameter.arity().min() == 0
              ? "[" + label(parameter) + many + "]"
              : label(parameter) + many);
    }
    if (!spec.subcommands().isEmpty()) {
      words.add("COMMAND");
    }
    return String.join("\n", wrap(words, WIDTH, INDENT)) + "\n";
  }

  private static String label(picocli.CommandLine.Model.ArgSpec argument) {
    String label = argument.paramLabel();
    return label.startsWith("<") ? "N" : label;
  }

  /** Paragraphs are filled to the width; a comment that makes an example too long goes above it. */
  static List<String> reflow(String[] footer) {
    List<String> lines = new ArrayList<>();
    List<String> paragraph = new ArrayList<>();
    boolean examples = false;
    for (String line : String.join("\n", footer).lines().toList()) {
      examples |= line.equals(EXAMPLES);
      if (examples) {
        fill(paragraph, lines);
        int comment = line.indexOf(" # ");
        if (line.length() >= WIDTH && comment > 0) {
          lines.add("  " + line.substring(comment + 1));
          lines.add(line.substring(0, comment).stripTrailing());
        } else {
          lines.add(line);
        }
      } else if (line.isEmpty()) {
        fill(paragraph, lines);
        lines.add("");
      } else {
        if (line.startsWith("Exit ")) {
          fill(paragraph, lines);
        }
        paragraph.addAll(List.of(line.split(" ", -1)));
      }
    }
    fill(paragraph, lines);
    return lines;
  }

  private static void fill(List<String> paragraph, List<String> lines) {
    lines.addAll(wrap(paragraph, WIDTH - 1, ""));
    paragraph.clear();
  }

  /** Puts as many words on each line as fit, and indents all lines but the first. */
  private static List<String> wrap(List<String> words, int width, String indent) {
    List<String> lines = new ArrayList<>();
    for (String word : words) {
      if (lines.isEmpty()) {
        lines.add(word);
      } else if (lines.getLast().length() + 1 + word.length() > width) {
        lines.add(indent + word);
      } else {
        lines.add(lines.removeLast() + " " + word);
      }
    }
    return lines;
  }
}
