package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.model.ServerId;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "maintenance",
    description = "Announce that chunkservers will be down for a while.",
    footer =
        """

        Their leases move away, and new chunks go elsewhere while two other nodes are available.
        While they are down, their replicas are replaced only where one more loss would lose data.
        Repeat the command to change the time. It does not check that they can stop.

        Examples:
          leasefs node maintenance cs2 --for 30m
          leasefs node maintenance cs2 --end
        """)
final class NodeMaintenanceCommand extends BaseCommand {
  @Option(
      names = "--for",
      paramLabel = "DURATION",
      description = "How long from now, at most 7 days.")
  private @Nullable String duration;

  @Option(names = "--end", description = "End the maintenance now.")
  private boolean end;

  @Mixin private NodeSelection selection = new NodeSelection();

  @Override
  protected int run() {
    if (end == (duration != null)) {
      throw usageError("give either --for DURATION or --end");
    }
    long nanos = duration == null ? 0 : Quantities.parseDuration(duration);
    if (!end && nanos < 1_000_000) {
      throw usageError("--for must be at least 1ms");
    }
    List<ServerId> nodes = selection.resolve(this);
    await(client().admin().setMaintenance(nodes, nanos / 1_000_000));
    List<String> names = nodes.stream().map(ServerId::name).toList();
    return done(
        Json.object("nodes", names, "maintenanceLeftNanos", nanos),
        String.join(", ", names)
            + (end
                ? ": maintenance ended"
                : ": in maintenance for " + DurationText.printMillis(nanos / 1_000_000)));
  }
}
