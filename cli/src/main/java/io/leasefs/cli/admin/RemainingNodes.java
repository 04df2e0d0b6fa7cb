package io.leasefs.cli.admin;

import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/** Decides whether an operator's command leaves enough chunkservers in service for writing. */
final class RemainingNodes {
  private static final int NEEDED = 2;

  private final long before;
  private final long after;

  private RemainingNodes(List<NodeStatus> nodes, BiPredicate<ServerId, String> isLeaving) {
    before = nodes.stream().filter(node -> takesWrites(node, (_, _) -> false)).count();
    after = nodes.stream().filter(node -> takesWrites(node, isLeaving)).count();
  }

  /** For stopping or draining these nodes. */
  static RemainingNodes withoutNodes(List<NodeStatus> nodes, List<ServerId> leaving) {
    return new RemainingNodes(nodes, (server, _) -> leaving.contains(server));
  }

  /** For draining the disk with this path or id. */
  static RemainingNodes withoutDisk(List<NodeStatus> nodes, ServerId owner, String pathOrId) {
    return new RemainingNodes(
        nodes, (server, disk) -> server.equals(owner) && disk.equals(pathOrId));
  }

  /** Refuses a drain that takes away a node which writes need. A dead node can always go. */
  void requireEnough(String drained) {
    if (after < NEEDED && after < before) {
      throw new LeaseFsException(
          ErrorCode.TOO_FEW_SERVERS,
          "without %s, fewer than two nodes could take new data; --force drains it anyway"
              .formatted(drained),
          "add or undrain a node or disk first; see 'leasefs node ls'");
    }
  }

  /** Present if too few nodes remain, whether or not the command is the cause. */
  Optional<String> warning() {
    return after >= NEEDED
        ? Optional.empty()
        : Optional.of(
            "this leaves fewer than two nodes in service with room: writes of replicated files may"
                + " stop, and those that are being written may be unreadable");
  }

  /** An older master reports no disks. */
  private static boolean takesWrites(NodeStatus node, BiPredicate<ServerId, String> isLeaving) {
    ServerId server = node.server();
    if (node.state() != NodeState.LIVE) {
      return false;
    }
    return node.diskReports().isEmpty()
        ? !isLeaving.test(server, "")
        : node.diskReports().stream()
            .filter(RemainingNodes::takesWrites)
            .anyMatch(
                disk ->
                    !isLeaving.test(server, disk.disk().text())
                        && !isLeaving.test(server, disk.details().path()));
  }

  private static boolean takesWrites(DiskReport disk) {
    return !disk.full() && !disk.failed() && !disk.details().draining();
  }
}
