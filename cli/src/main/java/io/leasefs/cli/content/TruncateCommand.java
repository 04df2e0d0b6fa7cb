package io.leasefs.cli.content;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.FencingToken;
import io.leasefs.cli.command.GlobOption;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Shorten files to a given length.",
    footer =
        """

        Each file is shortened atomically. The removed bytes do not go to the trash.
        A length past the end of the file is an error.

        Examples:
          echo hello world | leasefs put -f - /greeting.txt
          leasefs truncate -s 5 /greeting.txt
        """)
final class TruncateCommand extends BaseCommand {
  @Option(
      names = {"-s", "--size"},
      paramLabel = "N",
      required = true,
      description =
          "The new length, such as 0 or 64MiB; -N removes N bytes, and <N sets a maximum.")
  private String size = "";

  @Option(
      names = {"-c", "--no-create"},
      description = "Skip files that do not exist.")
  private boolean skipMissing;

  @Mixin private FencingToken token = new FencingToken();

  @Mixin private GlobOption glob = new GlobOption();

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Files.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    if (size.matches("[+>/%].*")) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "--size: '" + size + "' is not supported",
          "truncate only shortens a file: give N, -N or <N");
    }
    boolean relative = size.startsWith("-") || size.startsWith("<");
    long bytes = Quantities.parseSize(relative ? size.substring(1) : size);
    return each(
        glob.expand(this, paths),
        path -> {
          if (skipMissing && !client().exists(path.text())) {
            return;
          }
          long length = relative ? relativeLength(path, bytes) : bytes;
          client().truncate(path.text(), length, token.value());
          if (out().isJson()) {
            out().event(Json.object("path", path.text(), "lengthBytes", length), "");
          }
        });
  }

  private long relativeLength(FilePath path, long bytes) {
    FileStatus status = client().stat(path.text());
    if (status.lengthIncomplete()) {
      throw new LeaseFsException(
          ErrorCode.UNREACHABLE,
          path + ": its length is unknown, because an open chunk could not be measured");
    }
    long current = status.lengthBytes();
    return size.startsWith("-") ? Math.max(0, current - bytes) : Math.min(current, bytes);
  }
}
