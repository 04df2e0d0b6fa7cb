package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.Table;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.NodeSearch;
import io.leasefs.common.api.NodeSearch.Condition;
import io.leasefs.common.config.DurationText;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs node ls}. */
@Command(
    name = "ls",
    description = "List the chunkservers.",
    footer =
        """

        A node is 'live', 'unresponsive' (missing heartbeats, or unreachable for its peers;
        'silent' in JSON), 'draining', 'drained' or 'dead'.
        VERSION includes the highest feature level that the node supports.

        With more than 20 nodes, a summary comes first, on standard error, and the table starts
        with the nodes that have a problem. Other formats are always ordered by name.

        Examples:
          leasefs node ls
          leasefs node ls -o wide
          leasefs node ls --problems
          leasefs node ls --rack r1 --filter live
        """)
final class NodeListCommand extends BaseCommand {
  /** About as many rows as a terminal shows at once. */
  private static final int FEW_NODES = 20;

  @Option(
      names = "--problems",
      description = "Only nodes that are not live, are slow or in maintenance, or have a bad disk.")
  private boolean problems;

  @Option(names = "--rack", paramLabel = "RACK", description = "Only the nodes of this rack.")
  private @Nullable String rack;

  @Option(
      names = "--filter",
      paramLabel = "TEXT",
      description = "Only nodes whose name, state, address, rack or version contains this text.")
  private String filter = "";

  @Override
  protected int run() {
    List<NodeStatus> all = await(client().admin().nodes());
    List<NodeStatus> shown = all.stream().filter(this::isSelected).toList();
    boolean table = out().isTable();
    if (table && all.size() > FEW_NODES) {
      note(summary(all));
      shown = NodeSearch.problemsFirst(shown);
    }
    if (table && shown.isEmpty() && !all.isEmpty()) {
      note(noMatch());
      return ExitCode.DONE;
    }
    new Table<>(shown, NodeCommand::json)
        .column("NODE", node -> node.server().name())
        .column("STATE", NodeListCommand::state)
        .column("ADDRESS", NodeStatus::address)
        .column("RACK", NodeStatus::rack)
        .column(">LEASES", NodeStatus::leases)
        .column(">REPLICAS", NodeStatus::replicas)
        .column(">FREE", node -> node.totalBytes() == 0 ? "-" : Quantities.human(node.freeBytes()))
        .column(
            ">LAST SEEN",
            node ->
                node.silentNanos() < 0
                    ? "never"
                    : DurationText.approximate(node.silentNanos()) + " ago")
        .column("VERSION", node -> ReleaseFields.text(node.release()))
        .column("+SESSION", NodeStatus::session)
        .column("+INCARNATION", NodeStatus::incarnation)
        .print(out());
    return ExitCode.DONE;
  }

  boolean isSelected(NodeStatus node) {
    return (!problems || !NodeSearch.conditions(node).isEmpty())
        && (rack == null || rack.equals(node.rack()))
        && NodeSearch.matches(node, filter);
  }

  private String noMatch() {
    return rack == null && filter.isEmpty()
        ? "no node has a problem"
        : "no node matches; 'leasefs node ls' lists them all";
  }

  static String summary(List<NodeStatus> nodes) {
    long racks = nodes.stream().map(NodeStatus::rack).distinct().count();
    StringJoiner counts = new StringJoiner(", ");
    counts.add(nodes.stream().filter(node -> node.state() == NodeState.LIVE).count() + " live");
    for (Condition condition : Condition.values()) {
      long count = nodes.stream().filter(condition::appliesTo).count();
      String preposition =
          switch (condition) {
            case FAILED_DISK, HANGING_DISK -> " with a ";
            case MAINTENANCE -> " in ";
            default -> " ";
          };
      if (count > 0) {
        counts.add(count + preposition + condition.text());
      }
    }
    return nodes.size() + " nodes in " + Quantities.count(racks, "rack", "racks") + ": " + counts;
  }

  static String state(NodeStatus node) {
    StringBuilder text = new StringBuilder(NodeCommand.state(node));
    for (Condition condition : NodeSearch.conditions(node)) {
      text.append(
          switch (condition) {
            case FAILED_DISK, HANGING_DISK, SLOW -> " (" + condition.text() + ")";
            case MAINTENANCE ->
                " (maintenance, "
                    + DurationText.approximate(node.maintenanceLeftNanos())
                    + " left)";
            case DEAD, UNRESPONSIVE, DRAINING, DRAINED -> "";
          });
    }
    return text.toString();
  }
}
