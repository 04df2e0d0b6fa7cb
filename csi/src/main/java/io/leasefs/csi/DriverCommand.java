package io.leasefs.csi;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.csi.rpc.UnixSockets;
import io.leasefs.server.start.LogSetup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Option;

/** A process of the driver, which serves a socket until it gets a signal. */
abstract class DriverCommand extends BaseCommand {
  @Option(
      names = "--endpoint",
      required = true,
      paramLabel = "SOCKET",
      description = "Where to listen: unix://PATH, or an absolute path.")
  private String endpoint = "";

  /** Serves until the thread is interrupted. */
  abstract void serve(Path socket) throws IOException, InterruptedException;

  @Override
  protected final int run() throws IOException {
    Path socket = UnixSockets.parse(endpoint);
    LogSetup.forServer(verbose() ? "debug" : "info", Optional.empty());
    try {
      serve(socket);
    } catch (InterruptedException signalled) {
      finishUninterrupted();
    }
    return ExitCode.DONE;
  }

  final void announce() {
    out().event(Json.object("endpoint", endpoint), "listening on " + endpoint);
  }

  @Override
  protected LeaseFsConfig clientConfig(LeaseFsConfig defaults) {
    return defaults.withShortLived(false);
  }

  @Override
  protected final boolean handlesSignals() {
    return true;
  }
}
