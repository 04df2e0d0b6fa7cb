package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.commonmark.node.AbstractVisitor;
import org.commonmark.node.Code;
import org.commonmark.node.FencedCodeBlock;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.Node;
import org.commonmark.parser.IncludeSourceSpans;
import org.commonmark.parser.Parser;
import org.jspecify.annotations.Nullable;

/**
 * The shell commands of the README or of a page of the manual. {@link ReadmeIT} and {@link
 * ManualTest} run them. "Documentation" in CONTRIBUTING.md describes the blocks and comments that
 * this class reads.
 */
final class ReadmePage {
  private static final Set<String> SCRIPT_KINDS = Set.of("bash", "sh", "shell");
  private static final String PROMPT = "$ ";
  private static final Pattern EXIT_CODE = Pattern.compile("# exits (\\d+)$");
  private static final Pattern HERE_DOCUMENT = Pattern.compile("(?<!<)<<-?'?(\\w+)");

  static final String README = "README.md";
  static final String TUTORIAL = "docs/using/tutorial.md";

  /** It is generated from the help, whose examples HelpExamplesTest runs. */
  private static final String COMMAND_REFERENCE = "docs/reference/cli.md";

  /** The folder of this module, which Maven tells, or below the root of the source tree. */
  static final Path MODULE = Path.of(System.getProperty("basedir", "cluster")).toAbsolutePath();

  /** A command, the line that it is on, counted from 1, and the output that the page shows. */
  record Step(String page, int line, String command, List<String> shown) {
    int exitCode() {
      Matcher code = EXIT_CODE.matcher(command);
      return code.find() ? Integer.parseInt(code.group(1)) : 0;
    }

    String where() {
      return page + ", line " + line + ": " + command;
    }
  }

  private final String name;
  private final List<Step> steps = new ArrayList<>();
  private final List<Step> leftOut = new ArrayList<>();
  private final List<String> inlineCode = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private Optional<String> cluster = Optional.empty();

  private ReadmePage(String name, String text) {
    this.name = name;
    Parser.builder()
        .includeSourceSpans(IncludeSourceSpans.BLOCKS)
        .build()
        .parse(text)
        .accept(new Reader());
  }

  static ReadmePage of(String text) {
    return new ReadmePage("test.md", text);
  }

  static ReadmePage read(String name) throws IOException {
    return new ReadmePage(name, Files.readString(MODULE.resolveSibling(name), UTF_8));
  }

  /** The names of the pages for users and operators that are not generated, in order. */
  static List<String> manual() throws IOException {
    List<String> names = new ArrayList<>();
    for (String directory : List.of("docs/operating", "docs/reference", "docs/using")) {
      try (Stream<Path> files = Files.list(MODULE.resolveSibling(directory))) {
        files.map(file -> directory + "/" + file.getFileName()).sorted().forEach(names::add);
      }
    }
    names.remove(COMMAND_REFERENCE);
    return names;
  }

  String name() {
    return name;
  }

  /** All commands to run, in order. */
  List<Step> steps() {
    return List.copyOf(steps);
  }

  /** The commands of the blocks that say why they are not run. */
  List<Step> leftOut() {
    return List.copyOf(leftOut);
  }

  /** The code within sentences and tables. */
  List<String> inlineCode() {
    return List.copyOf(inlineCode);
  }

  /** The text of the page's "cluster" comment. */
  Optional<String> cluster() {
    return cluster;
  }

  /** Blocks and lines of which nobody can say whether they work. */
  List<String> problems() {
    return List.copyOf(problems);
  }

  private final class Reader extends AbstractVisitor {
    @Override
    public void visit(Code code) {
      inlineCode.add(code.getLiteral());
    }

    @Override
    public void visit(HtmlBlock block) {
      comment(block, "cluster").ifPresent(flags -> cluster = Optional.of(flags));
      comment(block, "setup")
          .ifPresent(command -> steps.add(new Step(name, lineOf(block), command, List.of())));
    }

    @Override
    public void visit(FencedCodeBlock block) {
      String kind = block.getInfo();
      if (kind.isEmpty()) {
        problems.add("line " + lineOf(block) + ": the block does not name its language");
      } else if (kind.equals("console") || SCRIPT_KINDS.contains(kind)) {
        boolean isRun = comment(block.getPrevious(), "not run").isEmpty();
        (isRun ? steps : leftOut).addAll(commands(block, kind.equals("console") ? PROMPT : ""));
      }
    }
  }

  /** Each command begins with the prompt. The other lines are the output of the one before. */
  private List<Step> commands(FencedCodeBlock block, String prompt) {
    List<String> lines = block.getLiteral().lines().toList();
    List<Step> found = new ArrayList<>();
    int start = 0;
    while (start < lines.size()) {
      int line = lineOf(block) + 1 + start;
      int output = endOfCommand(lines, start, prompt.isEmpty());
      int end = output;
      while (end < lines.size() && !lines.get(end).startsWith(prompt)) {
        end++;
      }
      String command = String.join("\n", lines.subList(start, output));
      if (command.startsWith(prompt)) {
        found.add(
            new Step(name, line, command.substring(prompt.length()), lines.subList(output, end)));
      } else {
        problems.add("line " + line + ": not a command: " + command);
      }
      start = end;
    }
    return found;
  }

  /** Follows backslashes, here-documents and, where there is no output, the bodies of loops. */
  private static int endOfCommand(List<String> lines, int start, boolean isScript) {
    Matcher document = HERE_DOCUMENT.matcher(lines.get(start));
    if (document.find()) {
      return start + Math.max(0, lines.subList(start, lines.size()).indexOf(document.group(1))) + 1;
    }
    int end = start + 1;
    while (end < lines.size()
        && (lines.get(end - 1).endsWith("\\")
            || (isScript && lines.get(end).matches(" .*|done|fi")))) {
      end++;
    }
    return end;
  }

  private static Optional<String> comment(@Nullable Node node, String key) {
    if (!(node instanceof HtmlBlock block)) {
      return Optional.empty();
    }
    Matcher comment =
        Pattern.compile("<!-- " + key + ": (\\S.*) -->").matcher(block.getLiteral().strip());
    return comment.matches() ? Optional.of(comment.group(1)) : Optional.empty();
  }

  private static int lineOf(Node block) {
    return block.getSourceSpans().getFirst().getLineIndex() + 1;
  }
}
