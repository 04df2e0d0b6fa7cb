package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.Waiting;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.Links;
import io.leasefs.common.text.Printable;
import io.leasefs.proto.v1.DataMountProto;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs disk ls|add|drain|undrain|rm|scrub|purge}. */
@Command(
    description = "List, add, drain, remove and scrub the disks of chunkservers.",
    subcommands = {
      DiskCommand.Ls.class,
      DiskCommand.Add.class,
      DiskCommand.Drain.class,
      DiskCommand.Undrain.class,
      DiskCommand.Rm.class,
      DiskCommand.Scrub.class,
      DiskCommand.Purge.class
    },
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

          A disk is 'ok', 'full', 'stalled', 'draining', 'drained', 'unresponsive' (a call
          hangs), 'failed' (out of service) or 'unknown' (its node is down). '-o wide' shows why
          a disk has failed.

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
      long quarantined =
          nodes.stream()
              .flatMap(node -> node.diskReports().stream())
              .mapToLong(disk -> disk.details().quarantinedFiles())
              .sum();
      if (quarantined > 0) {
        warn(
            Quantities.count(quarantined, "data file is", "data files are")
                + " quarantined; see '-o wide' and 'leasefs disk purge --help'");
      }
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
      if (disk.details().draining()) {
        return disk.details().replicas() == 0 ? "drained" : "draining";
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
      return done(
          Json.object("node", name, "disks", disks.stream().map(DiskId::text).toList()),
          "scrubbing " + Quantities.count(disks.size(), "disk", "disks") + " of " + name);
    }

    private boolean isWanted(DiskReport disk) {
      return wanted == null
          || wanted.equals(disk.disk().text())
          || wanted.equals(disk.details().path());
    }
  }

  /** A command that changes one disk. */
  abstract static class Action extends BaseCommand {
    @Parameters(index = "0", paramLabel = "NODE", description = "Name of the node.")
    String name = "";

    @Parameters(
        index = "1",
        paramLabel = "DISK",
        description = "Absolute path on the node, or the id of an existing disk.")
    private String given = "";

    String disk() {
      return given.replaceFirst("(?<=.)/+$", "");
    }

    void send(DiskChange change) {
      await(
          client().chunkServer(NodeCommand.find(this, name).address()).changeDisk(change, disk()));
    }

    int done(String state) {
      return done(
          Json.object("node", name, "disk", disk(), "state", state),
          Printable.of(disk()) + " of " + name + ": " + state);
    }
  }

  @Command(
      name = "add",
      description = "Add a new or former data directory to a running chunkserver.",
      footer =
          """

          The node records it on its other disks. List it in 'extra-data' too, so that the
          node finds it even if those are lost.

          Examples:
            leasefs disk add cs1 /disk2/leasefs
            leasefs disk ls cs1
          """)
  static final class Add extends Action {
    @Override
    protected int run() {
      send(DiskChange.ADD);
      try {
        warnIfShared();
      } catch (LeaseFsException e) {
        warn("cannot tell whether it shares a file system with another disk: " + e.getMessage());
      }
      return done("added");
    }

    private void warnIfShared() {
      NodeStatus node = NodeCommand.find(this, name);
      List<DataMountProto> mounts;
      try (var servers = DiagnosticsClient.open(settings().clientConfig().credentials())) {
        mounts =
            await(
                    servers
                        .diagnostics(Links.chunkserver(node.server(), node.address()))
                        .describeHost())
                .getMountsList();
      }
      List<String> ids =
          mounts.stream()
              .filter(mount -> mount.getPath().equals(disk()) && mount.getFailure().isEmpty())
              .map(DataMountProto::getId)
              .toList();
      List<String> others =
          mounts.stream()
              .filter(mount -> !mount.getPath().equals(disk()) && ids.contains(mount.getId()))
              .map(DataMountProto::getPath)
              .toList();
      if (!others.isEmpty()) {
        warn(
            disk()
                + " shares a file system with "
                + String.join(", ", others)
                + ", so it adds no space and they fail together");
      }
    }
  }

  @Command(
      name = "drain",
      description = "Move all replicas off a disk.",
      footer =
          """

          They move to the node's other disks or, if those have no room, to other nodes. A
          chunk that is being written moves once it is full or its file is closed.

          Examples:
            leasefs disk drain cs1 /disk2/leasefs
            leasefs disk drain cs1 /disk2/leasefs --wait
          """)
  static final class Drain extends Action {
    @Option(names = "--wait", description = "Wait until the disk is empty.")
    private boolean wait;

    @Option(names = "--force", description = "Drain even if that could stop writes.")
    private boolean force;

    @Override
    protected int run() {
      RemainingNodes remaining =
          RemainingNodes.withoutDisk(await(client().admin().nodes()), new ServerId(name), disk());
      if (!force) {
        remaining.checkDrain(Printable.of(disk()) + " of " + name, this);
      }
      send(DiskChange.DRAIN);
      remaining.warning().ifPresent(this::warn);
      if (!wait) {
        return done("draining");
      }
      Waiting waiting = waiting(disk() + " of " + name + " to be drained");
      waiting.until(
          () -> {
            DiskDetails details = details();
            waiting.reportRemaining(details.replicas());
            return details.draining() && details.replicas() == 0;
          },
          () -> ", " + Quantities.count(details().replicas(), "replica", "replicas") + " left",
          "close the files that are being written, add space, or delete the replicas in"
              + " 'leasefs quarantine ls'; draining continues");
      return done("drained");
    }

    private DiskDetails details() {
      for (DiskReport report : NodeCommand.find(this, name).diskReports()) {
        if (disk().equals(report.disk().text()) || disk().equals(report.details().path())) {
          if (report.failed()) {
            throw new LeaseFsException(
                ErrorCode.NOT_FOUND, disk() + " has failed during the drain", "see 'leasefs fsck'");
          }
          return report.details();
        }
      }
      return DiskDetails.UNKNOWN;
    }
  }

  @Command(
      name = "undrain",
      description = "Let a disk take replicas again.",
      footer =
          """

          Examples:
            leasefs disk undrain cs1 /disk2/leasefs
            leasefs disk ls cs1
          """)
  static final class Undrain extends Action {
    @Override
    protected int run() {
      send(DiskChange.UNDRAIN);
      return done("undrained");
    }
  }

  @Command(
      name = "rm",
      description = "Remove a drained or failed disk from a running chunkserver.",
      footer =
          """

          No file is deleted. The node skips the directory even if its settings list it.

          Examples:
            leasefs disk drain cs1 /disk2/leasefs --wait
            leasefs disk rm cs1 /disk2/leasefs --yes
          """)
  static final class Rm extends Action {
    @Override
    protected int run() {
      confirm("remove " + disk() + " from " + name);
      send(DiskChange.REMOVE);
      return done("removed");
    }
  }

  @Command(
      name = "purge",
      description = "Delete the quarantined data files of a disk.",
      footer =
          """

          These files had no journal or pack record when the node started. The command is
          refused while any chunk lacks replicas, because they may hold its data.

          Examples:
            leasefs disk ls cs1 -o wide
            leasefs disk purge cs1 /disk2/leasefs --yes
          """)
  static final class Purge extends Action {
    @Override
    protected int run() {
      confirm("delete the quarantined files of " + disk() + " on " + name + " permanently");
      AdminApi.ClusterStatus status = await(client().admin().status());
      if (!status.reportsIn()
          || status.underReplicated() + status.damaged() + status.unavailable() > 0) {
        throw new LeaseFsException(
            ErrorCode.NOT_EMPTY,
            "some chunks may lack replicas, and the quarantined files may hold their data",
            "try again once 'leasefs fsck' is clean");
      }
      send(DiskChange.PURGE);
      return done("purging");
    }
  }

  static String ago(long seconds) {
    return DurationText.approximate(TimeUnit.SECONDS.toNanos(seconds)) + " ago";
  }
}
