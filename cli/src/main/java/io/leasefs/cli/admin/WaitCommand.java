package io.leasefs.cli.admin;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.ClusterHealth;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import java.util.function.BooleanSupplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    description = "Wait for a condition: exit 0 when met, 10 on timeout.",
    footer =
        """

        Examples:
          leasefs wait --for nodes=4 --timeout 60s
          leasefs wait --for healthy
        """)
final class WaitCommand extends BaseCommand {
  @Option(
      names = "--for",
      required = true,
      paramLabel = "WHAT",
      description = "leader, nodes=N, healthy, or chunk=CHUNK:N.")
  private String what = "";

  private String now = "no master answers";

  @Override
  protected int run() {
    boolean reached = waiting(what).within(parseCondition());
    out().jsonAnswer("for", what, "reached", reached);
    if (!reached) {
      note("leasefs: wait: '" + what + "' was not reached in time: " + now);
    }
    return reached ? ExitCode.DONE : ExitCode.CHECK_FAILED;
  }

  /** Rejects an invalid condition before any waiting. */
  private BooleanSupplier parseCondition() {
    String key = what.contains("=") ? what.substring(0, what.indexOf('=')) : what;
    String value = what.substring(Math.min(what.length(), key.length() + 1));
    return switch (key) {
      case "leader" -> this::reachable;
      case "healthy" -> () -> reachable() && isHealthy();
      case "nodes" -> {
        int wanted = number(value);
        yield () -> reachable() && liveNodes() >= wanted;
      }
      case "chunk" -> {
        int colon = value.lastIndexOf(':');
        if (colon < 0) {
          throw unknown();
        }
        int wanted = number(value.substring(colon + 1));
        ChunkHandle chunk = ChunkHandle.parse(value.substring(0, colon));
        yield () -> members(chunk) >= wanted;
      }
      default -> throw unknown();
    };
  }

  private boolean isHealthy() {
    ClusterStatus status = status();
    ClusterHealth health = ClusterHealth.of(status, await(client().admin().masters().list()));
    now = "it is " + health.state().text() + StatusCommand.causes(health);
    if (status.underReplicated() + status.damaged() + status.unavailable() > 0) {
      now += "; 'leasefs fsck' names the files";
    }
    return health.state() == ClusterHealth.State.HEALTHY;
  }

  private int liveNodes() {
    int live = status().nodesLive();
    now = Quantities.count(live, "node is", "nodes are") + " live";
    return live;
  }

  private int members(ChunkHandle chunk) {
    int members = await(client().admin().chunk(chunk)).layout().configuration().members().size();
    now = "it has " + Quantities.count(members, "replica", "replicas");
    return members;
  }

  private ClusterStatus status() {
    return await(client().admin().status());
  }

  private boolean reachable() {
    try {
      status();
      return true;
    } catch (LeaseFsException e) {
      if (e.code().exitCode() == 6) {
        return false;
      }
      throw e;
    }
  }

  private int number(String text) {
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw unknown();
    }
  }

  private LeaseFsException unknown() {
    return invalid(
        "not a condition: '" + what + "'", "one of: leader, nodes=N, healthy, chunk=CHUNK:N");
  }
}
