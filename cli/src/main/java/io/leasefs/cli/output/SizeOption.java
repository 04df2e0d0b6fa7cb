package io.leasefs.cli.output;

import picocli.CommandLine.Option;

/** The {@code -h} option of commands that print sizes. */
public final class SizeOption {
  @Option(
      names = {"-h", "--human-readable"},
      description = "Sizes in KiB, MiB, GiB.")
  private boolean human;

  /** Formats a size with a unit, or as a plain number of bytes. */
  public String format(long bytes) {
    return human ? Quantities.human(bytes) : Long.toString(bytes);
  }
}
