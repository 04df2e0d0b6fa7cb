package io.leasefs.cli.content;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.FileArguments;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.transfer.Contents;
import io.leasefs.client.FileReader;
import io.leasefs.common.model.FilePath;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** What head and tail share: their arguments, and the headers between several files. */
abstract class ExcerptCommand extends BaseCommand implements ReadOnlyCommand {
  /** A number of lines or bytes, with the sign that was typed before it. */
  record Count(String sign, long value, boolean bytes) {
    static Count ofBytes(String sign, long value) {
      return new Count(sign, value, /* bytes= */ true);
    }

    static Count ofLines(String sign, long value) {
      return new Count(sign, value, /* bytes= */ false);
    }
  }

  @Option(
      names = {"-n", "--lines"},
      paramLabel = "N",
      description = "Lines. Default: 10.")
  private @Nullable String lines;

  @Option(
      names = {"-c", "--bytes"},
      paramLabel = "N",
      description = "Bytes instead of lines.")
  private @Nullable String bytes;

  @Mixin private FileArguments arguments = new FileArguments();

  private boolean headers;
  private @Nullable FilePath current;

  abstract void print(FilePath path, FileReader reader, Count count) throws IOException;

  /** Prints the excerpt of each file and returns the exit code. */
  @Override
  protected int run() throws Exception {
    Count count = count();
    List<String> files = arguments.expand(this);
    headers = verbose() || (files.size() > 1 && !quiet());
    return each(
        files,
        path -> {
          try (FileReader reader = client().open(path.text())) {
            printHeader(path);
            print(path, reader, count);
          }
        });
  }

  /** Names the file unless the last output came from it. */
  final void printHeader(FilePath path) {
    if (headers && !path.equals(current)) {
      out().bytes((current == null ? "" : "\n").getBytes(StandardCharsets.UTF_8));
      out().name("==> " + path + " <==");
    }
    current = path;
  }

  /** The offset at which the last lines or bytes begin. */
  static long startOfLast(FileReader reader, Count count) {
    if (count.bytes() || count.value() == 0) {
      return Math.max(0, reader.length() - count.value());
    }
    return Contents.startOfLastLines(reader, count.value());
  }

  private Count count() {
    if (bytes != null && lines != null) {
      throw usageError("-n, -c: only one of these can be given");
    }
    String typed = bytes != null ? bytes : lines != null ? lines : "10";
    String sign = typed.startsWith("+") || typed.startsWith("-") ? typed.substring(0, 1) : "";
    String number = typed.substring(sign.length());
    if (bytes != null) {
      return Count.ofBytes(sign, Quantities.parseSize(number));
    }
    if (!number.matches("\\d{1,18}")) {
      throw usageError(
          "-n: '"
              + typed
              + (number.matches("\\d+") ? "' is too large a number" : "' is not a whole number"));
    }
    return Count.ofLines(sign, Long.parseLong(number));
  }

  /** Reads a first argument such as {@code -5} as {@code -n 5}. */
  static final class ShortCount implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec none, Map<String, Object> info) {
      if (!arguments.isEmpty() && arguments.peek().matches("-\\d+")) {
        arguments.push("--lines=" + arguments.pop().substring(1));
      }
      return false;
    }
  }
}
