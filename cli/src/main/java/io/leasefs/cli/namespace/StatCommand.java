package io.leasefs.cli.namespace;

import io.leasefs.cli.clients.HolderLines;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.FileRows;
import io.leasefs.cli.output.HumanValues;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.proto.v1.FileHoldersResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Show the attributes of files and directories.",
    footer =
        """

        Examples:
          echo hello | leasefs put -f - /hello.txt
          leasefs stat /hello.txt
          leasefs stat --format '{path} {lengthBytes}' /hello.txt
        """)
final class StatCommand extends BaseCommand implements ReadOnlyCommand {
  @Option(
      names = {"-c", "--format"},
      paramLabel = "FMT",
      description =
          "Text with {key} for the keys of the JSON form, or with %%s, %%n and others of GNU stat.")
  private @Nullable String format;

  @Option(
      names = "--holders",
      description =
          "Name the clients that have it open, lock it or have its delegation. This is the default"
              + " for a file, but in JSON only for one with writers.")
  private boolean holders;

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Files and directories.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    if (holders && format != null) {
      throw usageError("--holders cannot be used with --format");
    }
    return each(
        glob.expand(this, paths),
        path -> {
          FileStatus status = client().stat(path.text());
          if (format != null) {
            out().line(StatFormat.expand(format, status));
            return;
          }
          Map<String, Object> object = FileRows.json(status);
          List<String> lines = new ArrayList<>(List.of(HumanValues.lines(object)));
          holdersOf(path, status)
              .ifPresent(found -> {
                HolderLines.addTo(object, found);
                lines.addAll(HolderLines.lines(found));
              });
          out().answer(object, String.join(System.lineSeparator(), lines));
        });
  }

  /** Only the leader knows them, so a stale lookup does not ask by itself. */
  private Optional<FileHoldersResponse> holdersOf(FilePath path, FileStatus status) {
    if (holders) {
      return Optional.of(await(client().admin().fileHolders(path)));
    }
    boolean wanted =
        status.openWriters() > 0
            || (!status.isDirectory() && !status.isSymlink() && !out().isJson());
    return wanted && !acceptsStaleLookups()
        ? Optional.of(await(client().admin().fileHolders(path)))
        : Optional.empty();
  }
}
