package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Printable;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DiskId;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasefs disk ls|scrub}. */
@Command(
    description = "List and scrub the disks of chunkservers.",
    subcommands = {DiskCommand.Ls.class, DiskCommand.Scrub.class},
    footer =
        """

        Examples:
          leasefs disk ls
          leasefs disk scrub cs1
        """)
final class DiskCommand extends CommandGroup {
  @Command(
      name = "ls",
      description = "List the disks.",
      footer =
          """

          A disk is 'ok', 'full', 'stalled', 'unresponsive' (a call hangs), 'failed' (out of
          service) or 'unknown' (its node is down). '-o wide' shows why a disk has failed.

          Examples:
            leasefs disk ls
            leasefs disk ls cs1 -o wide
          """)
  static final class Ls extends BaseCommand {
    @Parameters(paramLabel = "NODE", arity = "0..1", description = "Only this node.")
    private @Nullable String name;

    @Override
    protected int run() {
      List<NodeStatus> nodes =
          name == null ? await(client().admin().nodes()) : List.of(NodeCommand.find(this, name));
      Listing listing =
          out()
              .listing(
                  "NODE",
                  "PATH",
                  "STATE",
                  ">REPLICAS",
                  ">FREE",
                  ">SIZE",
                  "SCRUBBED",
                  "+ID",
                  "+QUARANTINED",
                  "+FAILURE");
      for (NodeStatus node : nodes) {
        if (node.diskReports().isEmpty()) {
          warn("the master has no report on the disks of " + node.server());
        }
        node.diskReports().forEach(disk -> add(listing, node, disk));
      }
      listing.finish();
      return ExitCode.DONE;
    }

    private static void add(Listing listing, NodeStatus node, DiskReport disk) {
      DiskDetails details = disk.details();
      boolean known = !details.equals(DiskDetails.UNKNOWN);
      listing.add(
          disk.disk().text(),
          Json.object(
              "node",
              node.server().name(),
              "disk",
              disk.disk().text(),
              "path",
              known ? details.path() : null,
              "state",
              state(node, disk),
              "failure",
              details.failure().isEmpty() ? null : details.failure(),
              "replicas",
              known ? details.replicas() : null,
              "freeBytes",
              disk.freeBytes(),
              "totalBytes",
              disk.totalBytes(),
              "quarantinedFiles",
              details.quarantinedFiles(),
              "scrubAgeSeconds",
              details.scrubbed() ? details.scrubAgeSeconds() : null,
              "scrubbing",
              details.scrubbing()),
          node.server().name(),
          known ? Printable.of(details.path()) : "-",
          state(node, disk),
          known ? Long.toString(details.replicas()) : "-",
          Quantities.human(disk.freeBytes()),
          Quantities.human(disk.totalBytes()),
          known && !disk.failed() ? scrubbed(details) : "-",
          disk.disk().text(),
          Long.toString(details.quarantinedFiles()),
          details.failure().isEmpty() ? "-" : Printable.of(details.failure()));
    }

    private static String scrubbed(DiskDetails details) {
      return (details.scrubbed() ? ago(details.scrubAgeSeconds()) : "never")
          + (details.scrubbing() ? ", running" : "");
    }

    private static String state(NodeStatus node, DiskReport disk) {
      if (disk.failed()) {
        return "failed";
      }
      if (node.leaseLeftNanos() == 0 || node.state() == NodeState.SILENT) {
        return "unknown";
      }
      if (disk.details().unresponsive()) {
        return "unresponsive";
      }
      return disk.stalled() ? "stalled" : disk.full() ? "full" : "ok";
    }
  }

  @Command(
      name = "scrub",
      description = "Start verifying all replicas of a node or disk.",
      footer =
          """

          A running scrub starts over. 'leasefs disk ls' shows when it has ended.

          Examples:
            leasefs disk scrub cs1
            leasefs disk scrub cs2 --json
          """)
  static final class Scrub extends BaseCommand {
    @Parameters(index = "0", paramLabel = "NODE", description = "Name of the node.")
    private String name = "";

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "DISK",
        description = "Path or id of one disk.")
    private @Nullable String wanted;

    @Override
    protected int run() {
      NodeStatus node = NodeCommand.find(this, name);
      List<DiskId> disks =
          node.diskReports().stream()
              .filter(disk -> !disk.failed() && isWanted(disk))
              .map(DiskReport::disk)
              .toList();
      if (disks.isEmpty()) {
        throw new LeaseFsException(
            ErrorCode.NOT_FOUND,
            name + " has reported no working disk" + (wanted == null ? "" : " '" + wanted + "'"),
            "see them with 'leasefs disk ls'");
      }
      for (DiskId disk : disks) {
        await(client().chunkServer(node.address()).scrub(disk));
      }
      out()
          .answer(
              Json.object("node", name, "disks", disks.stream().map(DiskId::text).toList()),
              "scrubbing " + Quantities.count(disks.size(), "disk", "disks") + " of " + name);
      return ExitCode.DONE;
    }

    private boolean isWanted(DiskReport disk) {
      return wanted == null
          || wanted.equals(disk.disk().text())
          || wanted.equals(disk.details().path());
    }
  }

  static String ago(long seconds) {
    return Quantities.duration(TimeUnit.SECONDS.toNanos(seconds)) + " ago";
  }
}
