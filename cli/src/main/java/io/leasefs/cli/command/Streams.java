package io.leasefs.cli.command;

import io.leasefs.cli.output.StandardOutput;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;

/**
 * What a command reads and writes: replaced as a whole in tests.
 *
 * @param out carries only what was asked for; a failing write means that the reader has gone
 * @param err progress, warnings, summaries, errors
 * @param outIsTerminal true where a person reads {@code out}
 * @param errIsTerminal true where a person reads {@code err}
 * @param directory what relative local paths are resolved against
 */
public record Streams(
    InputStream in,
    OutputStream out,
    PrintStream err,
    boolean inIsTerminal,
    boolean outIsTerminal,
    boolean errIsTerminal,
    Map<String, String> environment,
    Path directory) {
  /** Streams in the working directory of this process. */
  public Streams(
      InputStream in,
      OutputStream out,
      PrintStream err,
      boolean inIsTerminal,
      boolean outIsTerminal,
      boolean errIsTerminal,
      Map<String, String> environment) {
    this(in, out, err, inIsTerminal, outIsTerminal, errIsTerminal, environment, Path.of(""));
  }

  /** Those of this process; the launcher says in LEASEFS_TERMINAL which ones are terminals. */
  public static Streams ofProcess() {
    String terminals = System.getenv().getOrDefault("LEASEFS_TERMINAL", "");
    return new Streams(
        System.in,
        new StandardOutput(),
        System.err,
        terminals.contains("in"),
        terminals.contains("out"),
        terminals.contains("err"),
        System.getenv());
  }
}
