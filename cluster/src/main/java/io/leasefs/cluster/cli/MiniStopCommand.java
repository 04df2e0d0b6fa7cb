package io.leasefs.cluster.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;

/** {@code leasefs mini stop}. */
@Command(
    name = "stop",
    description = "Stop the current mini-cluster.",
    footer =
        """

        Like Ctrl-C, this keeps its files, unless it was started with --temporary.

        Examples:
          leasefs context ls
          leasefs mini stop
        """)
final class MiniStopCommand extends BaseCommand {
  @Override
  protected int run() throws IOException {
    Path directory =
        settings()
            .miniFolder()
            .map(Path::of)
            .orElseThrow(() ->
                invalid(
                    "the current context is not a mini-cluster",
                    "if 'leasefs context ls' shows none, none is running; otherwise use --context"));
    ProcessHandle mini =
        MiniProcess.find(directory)
            .orElseThrow(() ->
                new LeaseFsException(
                    ErrorCode.NOT_FOUND,
                    "no mini-cluster is running in " + directory,
                    "remove its context with 'leasefs context rm NAME'"));
    if (!mini.destroy()) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          "cannot signal process " + mini.pid(),
          "run this as the user who started it");
    }
    // A process that has ended but has not been reaped is alive, and has no command.
    waiting("the mini-cluster to stop")
        .until(() -> !mini.isAlive() || mini.info().command().isEmpty());
    boolean kept = Files.exists(directory);
    return done(
        Json.object("stopped", true, "folder", directory.toString(), "kept", kept),
        kept
            ? "stopped; the data is kept in " + directory
            : "stopped; the temporary data was removed");
  }
}
