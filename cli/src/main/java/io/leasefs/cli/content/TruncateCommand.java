package io.leasefs.cli.content;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.FencingToken;
import io.leasefs.cli.command.FileArguments;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = "Shorten or extend files to a given length.",
    footer =
        """

        Each file is shortened atomically. The removed bytes do not go to the trash.
        A file is extended with a hole, which takes no space. A missing file is not created.

        N may begin with + (extend by), - (reduce by), < (at most), > (at least), / (round down
        to a multiple of) or %% (round up to a multiple of).

        Examples:
          echo hello world | leasefs put -f - /greeting.txt
          leasefs truncate -s 5 /greeting.txt
        """)
final class TruncateCommand extends BaseCommand {
  @Option(
      names = {"-s", "--size"},
      paramLabel = "N",
      required = true,
      description = "The new length, such as 0, 64MiB or +1KiB.")
  private String size = "";

  @Option(
      names = {"-c", "--no-create"},
      description = "Skip files that do not exist.")
  private boolean skipMissing;

  @Mixin private FencingToken token = new FencingToken();

  @Mixin private FileArguments arguments = new FileArguments();

  @Override
  protected int run() throws Exception {
    String operator = size.matches("[-+<>/%].*") ? size.substring(0, 1) : "";
    long bytes = Quantities.parseSize(size.substring(operator.length()));
    if (bytes == 0 && operator.matches("[/%]")) {
      throw usageError("--size: cannot round to a multiple of 0");
    }
    return each(arguments.expand(this), path -> resize(path, operator, bytes));
  }

  private void resize(FilePath path, String operator, long bytes) {
    if (skipMissing && !client().exists(path.text())) {
      return;
    }
    FileStatus status = client().stat(path.text());
    if (status.lengthIncomplete() && !operator.isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.UNREACHABLE,
          path + ": its length is unknown, because an open chunk could not be measured");
    }
    long length = newLength(status.lengthBytes(), operator, bytes);
    if (length > status.lengthBytes() && !status.lengthIncomplete() && !status.folder()) {
      client().extend(path.text(), length, token.value());
    } else {
      client().truncate(path.text(), length, token.value());
    }
    if (out().isJson()) {
      out().event(Json.object("path", path.text(), "lengthBytes", length), "");
    }
  }

  private long newLength(long current, String operator, long bytes) {
    try {
      return switch (operator) {
        case "+" -> Math.addExact(current, bytes);
        case "-" -> Math.max(0, current - bytes);
        case "<" -> Math.min(current, bytes);
        case ">" -> Math.max(current, bytes);
        case "/" -> current / bytes * bytes;
        case "%" -> Math.multiplyExact(Math.ceilDiv(current, bytes), bytes);
        default -> bytes;
      };
    } catch (ArithmeticException e) {
      throw usageError("--size: '" + size + "' makes the file too large");
    }
  }
}
