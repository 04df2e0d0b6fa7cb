package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.command.Streams;
import io.leasefs.cluster.ReadmePage.Step;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;

/** Parses the {@code leasefs} commands of the manual, including those that no test can run. */
class ManualSyntaxTest {
  private static final String WORD = "(?:'[^']*'|\"[^\"]*\"|[^\\s|;&()<>#'\"])++";

  /** The program is at the start of a command, or follows the service of "docker compose exec". */
  private static final Pattern CALL =
      Pattern.compile(
          "(?m)(?:^|[|;&(]|\\b(?:do|sudo|eventually|master) ) *(?:bin/)?leasefs((?: +%s)+)"
              .formatted(WORD));

  private static final Pattern EXPANSION =
      Pattern.compile("\\$(\\w+|\\{[^}]*}|\\((?![^()]*leasefs )[^()]*\\))");

  private final CommandLine tree =
      LeaseFsMain.cli(
              new Streams(
                  InputStream.nullInputStream(),
                  OutputStream.nullOutputStream(),
                  new PrintStream(OutputStream.nullOutputStream(), true, UTF_8),
                  false,
                  false,
                  false,
                  Map.of(),
                  Path.of("")))
          .wholeTree();

  @Test
  void everyCommandParses() throws IOException {
    List<String> names = new ArrayList<>(ReadmePage.manual());
    names.add(ReadmePage.README);
    List<String> errors = new ArrayList<>();
    for (String name : names) {
      errors.addAll(errors(ReadmePage.read(name)));
    }
    assertThat(errors).isEmpty();
  }

  @Test
  void unknownCommandsAndOptionsAndMissingArgumentsAreReported() {
    ReadmePage page =
        ReadmePage.of(
            """
            Run `leasefs get`, but not `leasefs get --rescue` or `leasefs node erase cs1`.

            <!-- not run: it is an example -->
            ```bash
            echo "$(date)" | leasefs put -p - /a && name=$(bin/leasefs node get)
            for host in a b; do
              leasefs ls \\
                --wide
            done
            ```
            """);
    assertThat(errors(page))
        .satisfiesExactly(
            error -> assertThat(error).contains("leasefs node get", "NODE"),
            error -> assertThat(error).contains("--wide"),
            error -> assertThat(error).contains("--rescue"),
            error -> assertThat(error).contains("erase"));
  }

  private List<String> errors(ReadmePage page) {
    Stream<Exception> inBlocks =
        Stream.concat(page.steps().stream(), page.leftOut().stream())
            .map(Step::command)
            .flatMap(this::errors);
    // A sentence may name a command without its arguments.
    Stream<Exception> inSentences =
        page.inlineCode().stream()
            .flatMap(this::errors)
            .filter(error -> !(error.getCause() instanceof MissingParameterException));
    return Stream.concat(inBlocks, inSentences)
        .map(error -> page.name() + ": " + error.getMessage())
        .toList();
  }

  private Stream<Exception> errors(String script) {
    String plain = EXPANSION.matcher(script.replace("\\\n", " ")).replaceAll("1");
    return CALL.matcher(plain).results().flatMap(call -> parse(call.group(1)));
  }

  private Stream<Exception> parse(String arguments) {
    String[] words =
        Pattern.compile(WORD)
            .matcher(arguments)
            .results()
            .map(MatchResult::group)
            .map(word -> word.replaceAll("['\"]", ""))
            .toArray(String[]::new);
    // Servers read their own settings.
    tree.setUnmatchedOptionsArePositionalParams(words[0].matches("master|chunkserver"));
    collectErrors(tree);
    return tree.parseArgs(words).asCommandLineList().stream()
        .flatMap(command -> command.getParseResult().errors().stream())
        .map(error -> new Exception("leasefs" + arguments + ": " + error.getMessage(), error));
  }

  /** Otherwise a missing argument would hide an unknown option. */
  private static void collectErrors(CommandLine command) {
    command.getCommandSpec().parser().collectErrors(true);
    command.getSubcommands().values().forEach(ManualSyntaxTest::collectErrors);
  }
}
