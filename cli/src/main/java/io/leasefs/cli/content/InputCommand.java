package io.leasefs.cli.content;

import io.leasefs.cli.command.BaseCommand;
import java.io.IOException;
import java.nio.file.Files;
import picocli.CommandLine.Parameters;

/** A command that writes a local input into a file, and reports how far it got after a signal. */
abstract class InputCommand extends BaseCommand {
  @Parameters(
      index = "0",
      paramLabel = "SRC",
      description = "Local file, or '-' for standard input.")
  String source = "";

  @Override
  protected final boolean handlesSignals() {
    return true;
  }

  /** Negative if it is unknown. */
  final long sourceBytes() throws IOException {
    return source.equals("-") ? -1 : Files.size(localPath(source));
  }
}
