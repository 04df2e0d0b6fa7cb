package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs fault ls|cut|delay|heal|kill|freeze|slow-disk|full-disk}. */
@Command(
    description = "Inject faults into chunkservers, for testing.",
    subcommands = {
      FaultCommand.Ls.class,
      FaultCommand.Cut.class,
      FaultCommand.Delay.class,
      FaultCommand.Heal.class,
      FaultCommand.Kill.class,
      FaultCommand.Freeze.class,
      FaultCommand.SlowDisk.class,
      FaultCommand.FullDisk.class
    },
    footer =
        """

        The servers must run with --allow-faults or LEASEFS_ALLOW_FAULTS=true. Those of
        'leasefs mini' do.

        Examples:
          leasefs fault cut cs2 master --yes
          leasefs fault ls
          leasefs fault heal
        """)
final class FaultCommand extends CommandGroup {
  private static final String PARTY = "Name of another node, or: master, clients.";
  private static final String WAY = "in, out or both, as the node sees it. Default: both.";

  /** A subcommand that injects a fault into one node. */
  abstract static class Injection extends BaseCommand {
    @Option(names = "--dry-run", description = "Only show what would be done.")
    private boolean dryRun;

    @Parameters(index = "0", paramLabel = "NODE", description = "Name of the node.")
    private String name = "";

    private String command() {
      return Objects.requireNonNull(spec).name();
    }

    List<String> arguments() {
      return List.of();
    }

    /** Returns the node's active faults. */
    List<String> inject(ChunkApi node) {
      return await(node.fault(command(), arguments()));
    }

    @Override
    protected int run() {
      NodeStatus node = NodeCommand.find(this, name);
      String fault = (command() + " " + String.join(" ", arguments())).strip();
      if (dryRun) {
        return done(
            Json.object("node", name, "would", fault), "would inject into " + name + ": " + fault);
      }
      confirm("inject into " + name + ": " + fault);
      List<String> on = inject(client().chunkServer(node.address()));
      return done(Json.object("node", name, "told", fault, "faults", on), "");
    }
  }

  /** A subcommand that sends its name to several nodes, and lists the faults that they report. */
  abstract static class OnNodes extends BaseCommand {
    @Parameters(paramLabel = "NODE", arity = "0..*", description = "Names. Default: all nodes.")
    private List<String> names = List.of();

    @Override
    protected int run() {
      Listing listing = out().listing("NODE", "FAULTS");
      for (NodeStatus node : nodes()) {
        String name = node.server().name();
        String answer = answer(node, Objects.requireNonNull(spec).name());
        listing.add(name, Json.object("node", name, "faults", answer), name, answer);
      }
      listing.finish();
      return ExitCode.DONE;
    }

    /** The named nodes, or all. */
    private List<NodeStatus> nodes() {
      if (names.isEmpty()) {
        return await(client().admin().nodes());
      }
      return names.stream().map(name -> NodeCommand.find(this, name)).toList();
    }

    /** Returns a node's reply to the action, or the reason why there is none. */
    private String answer(NodeStatus node, String action) {
      try {
        List<String> on = await(client().chunkServer(node.address()).fault(action, List.of()));
        return on.isEmpty() ? "none" : String.join(", ", on);
      } catch (LeaseFsException e) {
        return switch (e.code()) {
          case PERMISSION -> "not allowed";
          case UNREACHABLE, TIMED_OUT -> "does not answer";
          default -> throw e;
        };
      }
    }
  }

  @Command(
      name = "ls",
      description = "List the active faults.",
      footer =
          """

          Examples:
            leasefs fault ls
            leasefs fault ls cs2 --json
          """)
  static final class Ls extends OnNodes {}

  @Command(
      name = "heal",
      description = "Clear all injected faults.",
      footer =
          """

          Examples:
            leasefs fault heal
            leasefs fault heal cs2 --json
          """)
  static final class Heal extends OnNodes {}

  @Command(
      name = "cut",
      description = "Drop all messages between a node and a peer.",
      footer =
          """

          Examples:
            leasefs fault cut cs2 cs3 out --yes
            leasefs fault heal
          """)
  static final class Cut extends Injection {
    @Parameters(index = "1", paramLabel = "PEER", description = PARTY)
    private String party = "";

    @Parameters(index = "2", arity = "0..1", paramLabel = "DIRECTION", description = WAY)
    private String way = "both";

    @Override
    List<String> arguments() {
      return List.of(party, way);
    }
  }

  @Command(
      name = "delay",
      description = "Delay all messages between a node and a peer.",
      footer =
          """

          Examples:
            leasefs fault delay cs2 master 500ms --yes
            leasefs fault delay cs2 cs3 50ms out --yes
            leasefs fault heal cs2
          """)
  static final class Delay extends Injection {
    @Parameters(index = "1", paramLabel = "PEER", description = PARTY)
    private String party = "";

    @Parameters(
        index = "2",
        paramLabel = "DURATION",
        description = "Such as 200ms, for each message; 0ms ends it.")
    private String duration = "";

    @Parameters(index = "3", arity = "0..1", paramLabel = "DIRECTION", description = WAY)
    private String way = "both";

    @Override
    List<String> arguments() {
      return List.of(party, millis(duration), way);
    }
  }

  private static String millis(String duration) {
    return Long.toString(Quantities.parseDuration(duration) / 1_000_000);
  }

  @Command(
      name = "kill",
      description = "Terminate a chunkserver as SIGKILL does.",
      footer =
          """

          Examples:
            leasefs fault kill cs2 --dry-run
            leasefs fault kill cs2 --yes
          """)
  static final class Kill extends Injection {
    /** A node that has just answered may exit before its next answer is sent. */
    @Override
    List<String> inject(ChunkApi node) {
      List<String> before = await(node.fault("ls", List.of()));
      return Tolerated.get(() -> super.inject(node), ErrorCode.UNREACHABLE).orElse(before);
    }
  }

  /** A fault with a duration. */
  abstract static class Timed extends Injection {
    @Parameters(index = "1", paramLabel = "DURATION", description = "Such as 200ms or 12s.")
    private String duration = "";

    @Override
    List<String> arguments() {
      return List.of(millis(duration));
    }
  }

  @Command(
      name = "freeze",
      description = "Suspend a chunkserver's process for a time.",
      footer =
          """

          Examples:
            leasefs fault freeze cs2 12s --dry-run
            leasefs fault freeze cs2 500ms --yes
          """)
  static final class Freeze extends Timed {}

  @Command(
      name = "slow-disk",
      description = "Delay every disk write and flush of a chunkserver.",
      footer =
          """

          Examples:
            leasefs fault slow-disk cs2 200ms --yes
            leasefs fault heal cs2
          """)
  static final class SlowDisk extends Timed {}

  @Command(
      name = "full-disk",
      description = "Fail a chunkserver's writes as if its disk were full.",
      footer =
          """

          Examples:
            leasefs fault full-disk cs2 --yes
            leasefs fault heal cs2
          """)
  static final class FullDisk extends Injection {}
}
