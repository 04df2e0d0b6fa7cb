package io.leasefs.common.api;

import com.google.common.collect.Comparators;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Filters and orders a list of chunkservers, in the same way for the CLI and the console. */
public final class NodeSearch {
  /** Why a chunkserver may need attention. The most urgent reason is first. */
  public enum Condition {
    DEAD,
    UNRESPONSIVE,
    FAILED_DISK,
    HANGING_DISK,
    SLOW,
    DRAINING,
    DRAINED,
    MAINTENANCE;

    /** Such as "failed disk". */
    public String text() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    public boolean appliesTo(NodeStatus node) {
      return switch (this) {
        case DEAD -> node.state() == NodeState.DEAD;
        case UNRESPONSIVE -> node.state() == NodeState.SILENT;
        case FAILED_DISK -> node.diskReports().stream().anyMatch(Heartbeat.DiskReport::failed);
        case HANGING_DISK -> DiskTotals.of(node.diskReports()).unresponsive() > 0;
        case SLOW -> node.slow();
        case DRAINING -> node.state() == NodeState.DRAINING;
        case DRAINED -> node.state() == NodeState.DRAINED;
        case MAINTENANCE -> node.maintenanceLeftNanos() > 0;
      };
    }
  }

  private NodeSearch() {}

  /** Empty for a live server that needs no attention. */
  public static List<Condition> conditions(NodeStatus node) {
    return Arrays.stream(Condition.values()).filter(one -> one.appliesTo(node)).toList();
  }

  /** Whether the name, address, rack, version or state contains the text, ignoring case. */
  public static boolean matches(NodeStatus node, String text) {
    List<String> fields = new ArrayList<>();
    fields.add(node.server().name());
    fields.add(node.address().toString());
    fields.add(node.rack());
    fields.add(node.release().version());
    fields.add(node.state().name());
    conditions(node).forEach(condition -> fields.add(condition.text()));
    String wanted = text.strip().toLowerCase(Locale.ROOT);
    return fields.stream().anyMatch(field -> field.toLowerCase(Locale.ROOT).contains(wanted));
  }

  /** Orders the servers by their most urgent condition, and otherwise keeps their order. */
  public static List<NodeStatus> problemsFirst(List<NodeStatus> nodes) {
    Comparator<NodeStatus> byUrgency =
        Comparator.comparing(
            node -> conditions(node).stream().findFirst(),
            Comparators.emptiesLast(Comparator.<Condition>naturalOrder()));
    return nodes.stream().sorted(byUrgency).toList();
  }
}
