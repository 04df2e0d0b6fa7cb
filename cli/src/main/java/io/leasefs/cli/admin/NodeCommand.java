package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.Waiting;
import io.leasefs.cli.output.HumanValues;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.Problem;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.text.Printable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs node ls|get|maintenance|ok-to-stop|drain|undrain|rm}. */
@Command(
    description = "List, drain and remove chunkservers.",
    subcommands = {
      NodeListCommand.class,
      NodeCommand.Get.class,
      NodeMaintenanceCommand.class,
      OkToStopCommand.class,
      NodeCommand.Drain.class,
      NodeCommand.Undrain.class,
      NodeCommand.Rm.class
    },
    footer =
        """

        Examples:
          leasefs node ls
          leasefs node get cs1
        """)
final class NodeCommand extends CommandGroup {
  static Map<String, Object> json(NodeStatus node) {
    return Json.object(
        "node",
        node.server().name(),
        "state",
        node.state().name().toLowerCase(Locale.ROOT),
        "address",
        node.address().toString(),
        "internalAddress",
        node.endpoints().internal().toString(),
        "externalAddress",
        node.endpoints().external().toString(),
        "rack",
        node.rack(),
        "version",
        ReleaseFields.version(node.release()),
        "maxFeatureLevel",
        ReleaseFields.maxLevel(node.release()),
        "session",
        node.session().toString(),
        "incarnation",
        node.incarnation(),
        "silentNanos",
        node.silentNanos(),
        "leaseLeftNanos",
        node.leaseLeftNanos(),
        "slow",
        node.slow(),
        "maintenanceLeftNanos",
        node.maintenanceLeftNanos(),
        "leases",
        node.leases(),
        "replicas",
        node.replicas(),
        "freeBytes",
        node.freeBytes(),
        "totalBytes",
        node.totalBytes(),
        "disks",
        node.disks().stream().map(Object::toString).toList());
  }

  static String state(NodeStatus node) {
    return node.state() == NodeState.SILENT
        ? "unresponsive"
        : node.state().name().toLowerCase(Locale.ROOT);
  }

  static NodeStatus find(BaseCommand command, String name) {
    ServerId id = new ServerId(name);
    for (NodeStatus node : command.await(command.client().admin().nodes())) {
      if (node.server().equals(id)) {
        return node;
      }
    }
    throw new LeaseFsException(
        ErrorCode.NOT_FOUND, "no node named '" + name + "'", "see them with 'leasefs node ls'");
  }

  /** Why open chunks wait for the node after an outage; empty if none does. */
  private static Optional<String> whyAwaited(BaseCommand command, String name) {
    AdminApi.ClusterStatus status = command.await(command.client().admin().status());
    return status.leaderProblems().stream()
        .filter(problem -> problem.kind() == Problem.Kind.CHUNKS_WAIT_FOR_SERVER)
        .filter(problem -> problem.subject().equals(name))
        .map(Problem::cause)
        .findFirst();
  }

  private static String giveUpWrites(String name) {
    return "give up the writes that only "
        + name
        + " has (the other replicas keep what was synced)";
  }

  /** A subcommand whose argument is one node. */
  abstract static class OnNode extends BaseCommand {
    @Parameters(paramLabel = "NODE", description = "Name of the node.")
    String name = "";
  }

  @Command(
      name = "get",
      description = "Show one chunkserver.",
      footer = {"", "Examples:", "  leasefs node get cs1", "  leasefs node get cs1 --json"})
  static final class Get extends OnNode {
    @Override
    protected int run() {
      NodeStatus node = find(this, name);
      Map<String, Object> shown = new LinkedHashMap<>();
      json(node)
          .forEach((key, value) ->
              shown.put(key.equals("silentNanos") ? "heartbeatAgeNanos" : key, value));
      shown.put("state", state(node));
      return done(json(node), HumanValues.lines(shown));
    }
  }

  @Command(
      name = "drain",
      description = "Move all leases and replicas off a chunkserver.",
      footer =
          """

          Each replica is copied before it is removed. A file that is on all other nodes already
          loses one replica, unless that would leave fewer than three or than the cluster's
          default. The drain then waits until you add a node or lower the replication with 'setrep'.

          A drain needs --force if it would fill the other nodes, or leave fewer than two of them.
          While the others are too few, draining nodes take new data, unless they are empty.

          If open chunks wait for a dead node after an outage, draining it lets them recover. That
          gives up the writes that only this node has, so the command asks first, or needs --yes.

          Examples:
            leasefs node drain cs2 --wait --timeout 10m
            leasefs node undrain cs2
          """)
  static final class Drain extends OnNode {
    /** How many findings of {@code fsck} are searched for a file to name. */
    private static final int SAMPLE = 100;

    @Option(names = "--wait", description = "Wait until the node is empty.")
    private boolean wait;

    @Option(names = "--force", description = "Drain even if that could stop writes.")
    private boolean force;

    @Override
    protected int run() {
      find(this, name);
      RemainingNodes remaining =
          RemainingNodes.withoutNodes(await(client().admin().nodes()), List.of(new ServerId(name)));
      if (!force) {
        remaining.checkDrain(name, this);
      }
      Optional<String> awaited = whyAwaited(this, name);
      if (awaited.isPresent()) {
        warn(Printable.of(awaited.get()));
        confirm(giveUpWrites(name));
      }
      await(client().admin().drain(new ServerId(name), /* undo= */ false));
      remaining.warning().ifPresent(this::warn);
      if (wait) {
        Waiting waiting = waiting("node " + name + " to be drained");
        waiting.until(
            () -> {
              NodeStatus draining = find(this, name);
              waiting.reportRemaining(draining.replicas());
              return draining.state() == NodeState.DRAINED;
            },
            () -> ", " + left(find(this, name)) + delayedFile(),
            "'leasefs fsck' lists the files; draining continues");
      }
      AdminApi.ClusterStatus status = await(client().admin().status());
      for (Problem problem : status.leaderProblems()) {
        if (problem.kind() == Problem.Kind.TOO_FEW_SERVERS
            || problem.kind() == Problem.Kind.NO_SPACE) {
          warn(problem.cause());
        }
      }
      if (status.limitedByServers() > 0) {
        int staying = status.nodesLive() + status.nodesSilent() + status.nodesDead();
        String example = firstFinding(chunk -> chunk.goal() > staying);
        warn(StatusCommand.limited(status) + example);
      }
      AdminApi.NodeStatus node = find(this, name);
      return done(
          json(node),
          node.state() == NodeState.DRAINED
              ? name + " is drained"
              : name
                  + " is being drained, "
                  + left(node)
                  + ": 'leasefs node ls' shows the progress");
    }

    private String delayedFile() {
      ServerId node = new ServerId(name);
      return firstFinding(chunk -> chunk.layout().configuration().memberAt(node).isPresent());
    }

    /** Describes the first finding on such a chunk, to end a sentence; empty if there is none. */
    private String firstFinding(Predicate<AdminApi.ChunkStatus> wanted) {
      for (AdminApi.Finding finding : await(client().admin().check(FilePath.ROOT, "", SAMPLE))) {
        if (finding.chunk().flatMap(this::chunk).filter(wanted).isPresent()) {
          return "; " + Printable.of(finding.path().text()) + ": " + finding.what();
        }
      }
      return "";
    }

    /** Empty if the chunk has just been deleted. */
    private Optional<AdminApi.ChunkStatus> chunk(ChunkHandle handle) {
      return Tolerated.get(() -> await(client().admin().chunk(handle)), ErrorCode.NOT_FOUND);
    }

    private static String left(NodeStatus node) {
      return Quantities.count(node.replicas(), "replica is", "replicas are") + " left";
    }
  }

  @Command(
      name = "undrain",
      description = "Return a drained chunkserver to service.",
      footer =
          """

          Examples:
            leasefs node drain cs2
            leasefs node undrain cs2
          """)
  static final class Undrain extends OnNode {
    @Override
    protected int run() {
      find(this, name);
      await(client().admin().drain(new ServerId(name), /* undo= */ true));
      return done(json(find(this, name)), name + " is back in service");
    }
  }

  @Command(
      name = "rm",
      description = "Remove a stopped chunkserver from the cluster.",
      footer =
          """

          Drain the node, stop its process, then run this command with --yes. A dead node needs no
          drain once repair has finished. Removing it gives up blocks that are corrupt everywhere else.
          If open chunks wait for it after an outage, the command drains it first, which gives up
          the writes that only this node has.

          Examples:
            leasefs node drain cs4 --wait
            leasefs node rm cs4 --dry-run || echo 'stop cs4 first'
          """)
  static final class Rm extends OnNode {
    @Option(names = "--dry-run", description = "Only show what would be done.")
    private boolean dryRun;

    @Override
    protected int run() {
      AdminApi.NodeStatus node = find(this, name);
      if (node.session().value() != 0) {
        throw new LeaseFsException(
            ErrorCode.NOT_EMPTY,
            name + ": is still running; stop it first",
            node.state() == NodeState.DRAINED
                ? "a stopped node counts as running until its lease has expired, 10 s by default"
                : "drain it first: 'leasefs node drain "
                    + name
                    + " --wait', then stop its process");
      }
      Optional<String> awaited = whyAwaited(this, name);
      awaited.ifPresent(cause -> warn(Printable.of(cause)));
      String loss = awaited.isPresent() ? ", and " + giveUpWrites(name) : "";
      if (dryRun) {
        return done(
            Json.object("wouldRemove", name, "replicas", node.replicas()),
            "would remove "
                + name
                + (node.replicas() == 0
                    ? ""
                    : " once repair has replaced its "
                        + Quantities.count(node.replicas(), "replica", "replicas"))
                + loss);
      }
      confirm("remove node " + name + loss);
      if (awaited.isPresent()) {
        await(client().admin().drain(node.server(), /* undo= */ false));
        waiting("node " + name + " to be drained")
            .until(
                () -> find(this, name).state() == NodeState.DRAINED,
                () -> "",
                "no chunk waits for it any more, but repair must replace its replicas: see"
                    + " 'leasefs fsck', then repeat this command");
      }
      try {
        await(client().admin().removeNode(node.server()));
      } catch (LeaseFsException e) {
        if (e.code() == ErrorCode.NOT_EMPTY) {
          throw e.hinting(
              "see 'leasefs fsck'; 'leasefs node drain "
                  + name
                  + " --wait' moves its replicas elsewhere");
        }
        throw e;
      }
      return done(Json.object("removed", name), name + " was removed");
    }
  }
}
