package io.leasefs.cluster.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.testkit.RestartRequests;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasefs mini restart}. */
@Command(
    name = "restart",
    description = "Restart a server of the current mini-cluster.",
    footer =
        """

        Examples:
          leasefs mini restart cs2
          leasefs mini restart master
        """)
final class MiniRestartCommand extends BaseCommand {
  private static final Pattern NAME = Pattern.compile("master[1-9]?|cs[0-9]{1,2}");
  private static final long TAKEN_WITHIN_NANOS = 5_000_000_000L;
  private static final long POLL_MILLIS = 20;

  @Parameters(paramLabel = "SERVER", description = "master, master2, cs1, cs2, ...")
  private String server = "";

  @Override
  protected int run() throws Exception {
    if (!NAME.matcher(server).matches()) {
      throw invalid("SERVER: '" + server + "' is not a server name", "use master, cs1, cs2, ...");
    }
    server = server.equals("master1") ? "master" : server;
    Path directory =
        settings()
            .miniFolder()
            .map(Path::of)
            .filter(Files::isDirectory)
            .orElseThrow(() ->
                invalid(
                    "the current context is not a mini-cluster",
                    "start one with 'leasefs mini', or choose it with --context"));
    if (!Files.isDirectory(directory.resolve(server))) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND,
          server + " is not a server of this mini-cluster",
          "'leasefs node ls' and 'leasefs masters ls' list its servers");
    }
    RestartRequests requests = new RestartRequests(directory);
    requests.ask(server);
    String why = answer(requests, directory);
    if (!why.isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.UNREACHABLE, why, "see its log in " + directory + "/log");
    }
    return done(Json.object("server", server, "running", true), server + " was restarted");
  }

  private String answer(RestartRequests requests, Path directory) throws Exception {
    long begun = System.nanoTime();
    while (true) {
      Optional<String> answer = requests.answer(server);
      if (answer.isPresent()) {
        return answer.get();
      }
      if (System.nanoTime() - begun > TAKEN_WITHIN_NANOS && requests.cancel(server)) {
        throw new LeaseFsException(
            ErrorCode.UNREACHABLE,
            "no mini-cluster is running in " + directory,
            "start it with 'leasefs mini --data " + directory + "'");
      }
      if (System.nanoTime() - begun > timeoutNanos() && timeoutNanos() > 0) {
        throw new LeaseFsException(
            ErrorCode.TIMED_OUT,
            server + " is not ready yet; the restart is still in progress",
            "see its log in " + directory + "/log");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }
}
