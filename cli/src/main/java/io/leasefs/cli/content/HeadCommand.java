package io.leasefs.cli.content;

import io.leasefs.cli.transfer.Contents;
import io.leasefs.client.FileReader;
import io.leasefs.common.model.FilePath;
import java.io.IOException;
import picocli.CommandLine.Command;

@Command(
    description = "Print the beginning of files.",
    preprocessor = ExcerptCommand.ShortCount.class,
    footer =
        """

        With -n -N or -c -N, everything but the last N lines or bytes is printed. Several files
        get headers, unless -q is given.

        Examples:
          seq 100 | leasefs put -f - /numbers
          leasefs head -n 20 /numbers
          leasefs head -c 4KiB /numbers
        """)
final class HeadCommand extends ExcerptCommand {

  @Override
  void print(FilePath path, FileReader reader, Count count) throws IOException {
    if (count.sign().equals("-")) {
      Contents.copy(reader, 0, startOfLast(reader, count), out().stream());
    } else if (count.bytes()) {
      Contents.copy(reader, 0, count.value(), out().stream());
    } else {
      Contents.copyLines(reader, count.value(), out().stream());
    }
  }
}
