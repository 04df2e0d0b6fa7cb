package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.cli.Cli;
import io.leasefs.cli.command.Streams;
import io.leasefs.cluster.LeaseFsMain;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Runs command lines as the program does, with captured streams. */
final class Shell {
  private final Map<String, String> environment;
  private final Path directory;

  Shell(Map<String, String> environment) {
    this(environment, Path.of(""));
  }

  private Shell(Map<String, String> environment, Path directory) {
    this.environment = environment;
    this.directory = directory;
  }

  /** The same in another working directory. */
  Shell in(Path other) {
    return new Shell(environment, other);
  }

  /** Runs with an empty standard input. */
  CommandLineRun run(String... arguments) {
    return pipe(InputStream.nullInputStream(), arguments);
  }

  /** Runs with these bytes as its standard input. */
  CommandLineRun pipe(byte[] in, String... arguments) {
    return pipe(new ByteArrayInputStream(in), arguments);
  }

  CommandLineRun pipe(InputStream in, String... arguments) {
    return run(in, false, false, arguments);
  }

  /** Runs with a terminal as its standard input, at which the user types this line. */
  CommandLineRun answer(String line, String... arguments) {
    return run(new ByteArrayInputStream((line + "\n").getBytes(UTF_8)), true, false, arguments);
  }

  /**
   * Runs with a terminal as its standard input and output, at which the user presses these keys.
   */
  CommandLineRun press(String keys, String... arguments) {
    return run(new ByteArrayInputStream(keys.getBytes(UTF_8)), true, true, arguments);
  }

  private CommandLineRun run(
      InputStream in, boolean terminal, boolean screen, String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int exit = cli(in, terminal, screen, out, err).run(arguments);
    return new CommandLineRun(List.of(arguments), exit, out.toByteArray(), err.toString(UTF_8));
  }

  Cli cli(InputStream in, OutputStream out, OutputStream err) {
    return cli(in, false, false, out, err);
  }

  private Cli cli(
      InputStream in, boolean terminal, boolean screen, OutputStream out, OutputStream err) {
    return LeaseFsMain.cli(
        new Streams(
            in,
            out,
            new PrintStream(err, true, UTF_8),
            terminal,
            screen,
            false,
            environment,
            directory));
  }
}
