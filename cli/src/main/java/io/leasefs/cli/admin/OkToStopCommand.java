package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Printable;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "ok-to-stop",
    description = "Check that all data stays readable without some chunkservers.",
    footer =
        """

        Exits 10 and names a chunk if the nodes cannot all stop now. Unresponsive nodes and replicas
        with corrupt blocks are not relied on. Running nodes are, even in maintenance.

        Examples:
          leasefs node ok-to-stop cs2
          leasefs node ok-to-stop cs2 --wait --timeout 10m
        """)
final class OkToStopCommand extends BaseCommand {
  @Option(names = "--wait", description = "Repeat the check until it passes or times out.")
  private boolean wait;

  @Mixin private NodeSelection selection = new NodeSelection();

  private Optional<String> obstacle = Optional.empty();

  @Override
  protected int run() {
    List<ServerId> nodes = selection.resolve(this);
    boolean ok = wait ? waiting("the check to pass").within(() -> check(nodes)) : check(nodes);
    if (ok && liveNodesExcept(nodes) < 2) {
      warn("fewer than two nodes would be left, so replicated files could not be written");
    }
    List<String> names = nodes.stream().map(ServerId::name).toList();
    out()
        .answer(
            Json.object("nodes", names, "ok", ok, "obstacle", obstacle.orElse(null)),
            String.join(", ", names)
                + obstacle.map(text -> " cannot stop: " + Printable.of(text)).orElse(" can stop"));
    return ok ? ExitCode.DONE : ExitCode.CHECK_FAILED;
  }

  private boolean check(List<ServerId> nodes) {
    obstacle = await(client().admin().checkStop(nodes));
    return obstacle.isEmpty();
  }

  private long liveNodesExcept(List<ServerId> stopping) {
    return await(client().admin().nodes()).stream()
        .filter(node -> node.state() == NodeState.LIVE && !stopping.contains(node.server()))
        .count();
  }
}
