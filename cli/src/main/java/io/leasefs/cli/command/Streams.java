package io.leasefs.cli.command;

import io.leasefs.cli.output.StandardOutput;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;

/**
 * A command's standard streams and environment, which tests replace.
 *
 * @param out carries only the requested output; a failed write means that the reader has gone
 * @param err progress, warnings, summaries and errors
 * @param outIsTerminal whether {@code out} is a terminal
 * @param errIsTerminal whether {@code err} is a terminal
 * @param directory the base of relative local paths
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

  /** The streams of this process. The launcher lists the terminals in LEASEFS_TERMINAL. */
  public static Streams ofProcess() {
    String terminals = System.getenv().getOrDefault("LEASEFS_TERMINAL", "");
    return new Streams(
        System.in,
        new StandardOutput(),
        System.err,
        terminals.contains("in"),
        terminals.contains("out"),
        terminals.contains("err"),
        System.getenv(),
        Path.of(""));
  }
}
