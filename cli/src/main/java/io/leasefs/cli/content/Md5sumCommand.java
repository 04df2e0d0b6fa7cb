package io.leasefs.cli.content;

import picocli.CommandLine.Command;

@Command(
    description = "Read files and print their MD5 digests.",
    footer =
        """

        Examples:
          echo hello | leasefs put -f - /hello.txt
          leasefs md5sum /hello.txt
        """)
final class Md5sumCommand extends DigestCommand {
  Md5sumCommand() {
    super("MD5");
  }
}
