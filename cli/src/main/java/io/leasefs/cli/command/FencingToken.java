package io.leasefs.cli.command;

import static io.leasefs.common.error.LeaseFsException.invalid;

import picocli.CommandLine.Option;

/** The {@code --token} option of commands that write files. */
public final class FencingToken {
  @Option(
      names = "--token",
      paramLabel = "N",
      description =
          "Fencing token of a lock. From now on, the file refuses writers with a smaller token or none.")
  private long token;

  /** The token, or 0 if none was given. */
  public long value() {
    if (token < 0) {
      throw invalid("--token must not be negative: " + token, "pass the token of 'leasefs lock'");
    }
    return token;
  }
}
