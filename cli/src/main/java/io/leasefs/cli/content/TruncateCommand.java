package io.leasefs.cli.content;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.FencingToken;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs truncate}. */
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
      description = "The new length, such as 0 or 64MiB.")
  private String size = "";

  @Mixin private FencingToken token = new FencingToken();

  @Parameters(paramLabel = "PATH", arity = "1..*", description = "Files.")
  private List<String> paths = new ArrayList<>();

  @Override
  protected int run() throws Exception {
    long length = Quantities.parseSize(size);
    return each(
        paths,
        path -> {
          client().truncate(path.text(), length, token.value());
          if (out().isJson()) {
            out().event(Json.object("path", path.text(), "lengthBytes", length), "");
          }
        });
  }
}
