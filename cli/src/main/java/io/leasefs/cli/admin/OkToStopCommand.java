package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.text.Printable;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "ok-to-stop",
    description = "Check that reads and writes continue without some chunkservers.",
    footer =
        """

        Exits 10 and says why if the nodes cannot all stop now. Unresponsive nodes and replicas
        with corrupt blocks are not relied on. Running nodes are, even in maintenance. A cluster
        of two nodes needs both for writing, so it gets only a warning about that.

        Examples:
          leasefs node ok-to-stop cs2
          leasefs node ok-to-stop cs2 --wait --timeout 10m
        """)
final class OkToStopCommand extends BaseCommand {
  @Option(names = "--wait", description = "Repeat the check until it passes or times out.")
  private boolean wait;

  @Mixin private NodeSelection selection = new NodeSelection();

  @Override
  protected int run() {
    List<ServerId> nodes = selection.resolve(this);
    Supplier<Optional<String>> check = () -> await(client().admin().checkStop(nodes));
    Optional<String> obstacle =
        wait ? waiting("the check to pass").poll(check, Optional::isEmpty) : check.get();
    boolean ok = obstacle.isEmpty();
    if (ok) {
      RemainingNodes.withoutNodes(await(client().admin().nodes()), nodes)
          .warning()
          .ifPresent(this::warn);
    }
    List<String> names = nodes.stream().map(ServerId::name).toList();
    out()
        .answer(
            Json.object("nodes", names, "ok", ok, "obstacle", obstacle.orElse(null)),
            String.join(", ", names)
                + obstacle.map(text -> " cannot stop: " + Printable.of(text)).orElse(" can stop"));
    return ok ? ExitCode.DONE : ExitCode.CHECK_FAILED;
  }
}
