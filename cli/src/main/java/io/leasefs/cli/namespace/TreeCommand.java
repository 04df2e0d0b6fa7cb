package io.leasefs.cli.namespace;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.FileRows;
import io.leasefs.cli.output.OutputFormat;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.common.json.JsonText;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.text.Printable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Show a directory as a tree.",
    footer =
        """

        Examples:
          leasefs mkdir -p /logs/2026
          leasefs tree /
          leasefs tree -L 1 -h /logs
        """)
final class TreeCommand extends WalkingCommand implements ReadOnlyCommand {
  @Option(
      names = {"-L", "--max-depth"},
      paramLabel = "DEPTH",
      description = "Descend at most this many levels.")
  private int depth = Integer.MAX_VALUE;

  @Mixin private SizeOption sizes = new SizeOption();

  @Parameters(paramLabel = "PATH", arity = "0..1", description = "Default: /", defaultValue = "/")
  private String path = "/";

  private final StringBuilder indent = new StringBuilder();
  private long files;
  private long directories;
  private int openDirectories;
  private boolean firstChild = true;

  @Override
  int walk() {
    FileStatus top = client().stat(path);
    if (out().isJson()) {
      TreeWalk.walk(top, depth, this::listOrSkip, this::printJson);
      out().line("]}".repeat(openDirectories));
      return ExitCode.DONE;
    }
    TreeWalk.walk(top, depth, this::listOrSkip, this::print);
    out().flush();
    note(
        Quantities.count(directories, "directory", "directories")
            + ", "
            + Quantities.count(files, "file", "files"));
    return ExitCode.DONE;
  }

  private void print(FileStatus entry, int level, boolean last) {
    if (level == 0) {
      out().line(Printable.of(entry.path().text()));
      return;
    }
    indent.setLength(4 * (level - 1));
    out()
        .line(
            indent + (last ? "└── " : "├── ") + Printable.of(entry.path().name()) + suffix(entry));
    indent.append(last ? "    " : "│   ");
    if (entry.folder()) {
      directories++;
    } else {
      files++;
    }
  }

  private String suffix(FileStatus entry) {
    if (entry.isSymlink()) {
      return Printable.of(FileRows.linkSuffix(entry));
    }
    return entry.folder() ? "/" : "  " + FileRows.size(entry, sizes);
  }

  /** Streams the nested objects, because a tree may be too large or too deep to build first. */
  private void printJson(FileStatus entry, int level, boolean unusedLast) {
    String before =
        firstChild && level == openDirectories ? "" : "]}".repeat(openDirectories - level) + ",";
    String object = JsonText.line(FileRows.json(entry));
    firstChild = entry.folder() && level < depth;
    openDirectories = firstChild ? level + 1 : level;
    if (firstChild) {
      object = object.substring(0, object.length() - 1) + ",\"children\":[";
    }
    String newline = level > 0 && out().format() == OutputFormat.JSON ? "\n" : "";
    out().bytes((before + newline + object).getBytes(UTF_8));
  }
}
