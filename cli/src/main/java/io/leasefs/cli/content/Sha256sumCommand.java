package io.leasefs.cli.content;

import picocli.CommandLine.Command;

@Command(
    description = "Read files and print their SHA-256 digests.",
    footer =
        """

        Examples:
          echo hello | leasefs put -f - /hello.txt
          leasefs sha256sum /hello.txt
        """)
final class Sha256sumCommand extends DigestCommand {
  Sha256sumCommand() {
    super("SHA-256");
  }
}
