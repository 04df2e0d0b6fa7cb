package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Keeps the two command references equal to the help of the commands; {@code -Ddocs.update=true}
 * rewrites them.
 */
class CommandReferenceTest {
  private static final Set<String> FOR_TESTING =
      Set.of("demo", "simulate", "torture", "bench", "fault");

  private final StringBuilder page = new StringBuilder();

  @Test
  void referenceIsCurrent() throws IOException {
    overview(CommandTreeTest.tree().getCommandSpec());
    CommandTreeTest.commands().filter(name -> !isForTesting(name)).forEach(this::command);
    assertIsCurrent(Path.of("../docs/reference/cli.md"));
  }

  @Test
  void referenceOfTestCommandsIsCurrent() throws IOException {
    page.append(
        """
        # Commands for testing

        <!-- Generated from the help: run CommandReferenceTest with -Ddocs.update=true. -->

        These commands demonstrate, test and measure LeaseFS itself. [Testing](testing.md) says what they
        check. The [command line reference](../reference/cli.md) has the global options and the exit codes.
        """);
    index(CommandReferenceTest::isForTesting);
    CommandTreeTest.commands().filter(CommandReferenceTest::isForTesting).forEach(this::command);
    assertIsCurrent(Path.of("../docs/internals/test-commands.md"));
  }

  private static boolean isForTesting(String command) {
    return FOR_TESTING.contains(command.replaceFirst(" .*", ""));
  }

  private void assertIsCurrent(Path file) throws IOException {
    if (Boolean.getBoolean("docs.update")) {
      Files.writeString(file, page);
    }
    assertThat(file)
        .as("regenerate it by running this test with -Ddocs.update=true")
        .usingCharset(UTF_8)
        .hasContent(page.toString());
  }

  private void index(Predicate<String> included) {
    header("Command", "Purpose");
    for (String name : CommandTreeTest.tree().getSubcommands().keySet()) {
      if (included.test(name)) {
        String purpose = CommandTreeTest.spec(name).usageMessage().description()[0];
        row("[" + name + "](#" + name + ")", purpose);
      }
    }
  }

  private void overview(CommandSpec root) {
    page.append(
        """
        # Command line reference

        <!-- Generated from the help: run CommandReferenceTest with -Ddocs.update=true. -->

        Paths in the cluster are absolute. They may be written as `leasefs:///PATH`, or as
        `leasefs://HOST:PORT/PATH` to name the master. Patterns are expanded only with `--glob`. Size
        suffixes are powers of 1,024, including `KB` and `MB`. Put `--` before a local
        name that begins with `-`. Results go to standard output; progress and errors go to standard
        error. Each block of examples works on a new `leasefs mini` cluster, in an empty directory.
        The [commands for testing](../internals/test-commands.md) have a page of their own.
        """);
    index(name -> !isForTesting(name));
    page.append("\n## Global options\n");
    arguments(root);
    page.append("\n## Exit codes\n");
    header("Code", "Meaning");
    root.usageMessage().exitCodeList().forEach(this::row);
  }

  private void command(String name) {
    CommandSpec spec = CommandTreeTest.spec(name);
    String help = spec.commandLine().getUsageMessage(CommandLine.Help.Ansi.OFF);
    String synopsis =
        help.lines()
            .takeWhile(line -> line.startsWith("Usage: ") || line.startsWith(" "))
            .collect(Collectors.joining("\n"));
    String[] footer = String.join("\n", spec.usageMessage().footer()).split("Examples:\n", 2);
    page.append(name.contains(" ") ? "\n### " : "\n## ").append(name).append("\n\n");
    page.append(String.join(" ", spec.usageMessage().description())).append('\n');
    page.append("\n```text\n").append(synopsis.replace("Usage: ", "")).append("\n```\n");
    if (!footer[0].isBlank()) {
      page.append('\n').append(footer[0].strip().replace("%%", "%")).append('\n');
    }
    arguments(spec);
    page.append("\n```bash\n").append(footer[1].stripIndent()).append("\n```\n");
  }

  private void arguments(CommandSpec spec) {
    Map<String, String[]> rows = new LinkedHashMap<>();
    spec.positionalParameters()
        .forEach(parameter -> rows.put(parameter.paramLabel(), parameter.description()));
    for (OptionSpec option : spec.options()) {
      if (!option.inherited() && !option.usageHelp()) {
        rows.put(
            String.join(", ", option.names())
                + (option.arity().max() == 0 ? "" : " " + option.paramLabel()),
            option.description());
      }
    }
    if (!rows.isEmpty()) {
      header("Argument", "Meaning");
    }
    rows.forEach((name, description) -> row("`" + name + "`", String.join(" ", description)));
  }

  private void header(String left, String right) {
    page.append('\n');
    row(left, right);
    row("---", "---");
  }

  private void row(String left, String right) {
    page.append(
        "| %s | %s |\n"
            .formatted(left.replace("|", "\\|"), right.replace("|", "\\|").replace("<", "\\<")));
  }
}
