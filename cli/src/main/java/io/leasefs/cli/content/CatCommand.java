package io.leasefs.cli.content;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.FileArguments;
import io.leasefs.cli.command.ReadOnlyCommand;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.transfer.Contents;
import io.leasefs.client.FileReader;
import io.leasefs.common.api.ChunkApi.ReadMode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = "Print files to standard output.",
    footer =
        """

        Examples:
          echo hello | leasefs put -f - /hello.txt
          leasefs cat /hello.txt
          leasefs cat --offset 1 --length 3 /hello.txt
        """)
final class CatCommand extends BaseCommand implements ReadOnlyCommand {
  @Option(names = "--offset", paramLabel = "N", description = "Start at this byte.")
  private String offset = "0";

  @Option(names = "--length", paramLabel = "N", description = "Print at most this many bytes.")
  private String length = "";

  @Option(
      names = "--read",
      paramLabel = "MODE",
      description = "Read consistency, one of: ${COMPLETION-CANDIDATES}.")
  private ReadMode mode = ReadMode.DEFAULT;

  @Mixin private FileArguments arguments = new FileArguments();

  @Override
  protected boolean acceptsStaleLookups() {
    return super.acceptsStaleLookups() && mode != ReadMode.STRICT;
  }

  @Override
  protected int run() throws Exception {
    if (arguments.typed().contains("-")) {
      throw invalid(
          "'-': cat reads files of the cluster, not standard input",
          "standard input is read by 'leasefs put - PATH' and 'leasefs append - PATH'");
    }
    long from = Quantities.parseSize(offset);
    long most = length.isEmpty() ? Long.MAX_VALUE : Quantities.parseSize(length);
    return each(
        arguments.expand(this),
        path -> {
          try (FileReader reader = client().open(path.text(), mode)) {
            Contents.copy(reader, from, most, out().stream());
          }
          out().flush();
        });
  }
}
