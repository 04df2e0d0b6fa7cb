package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;

/** Decides whether an operator's command leaves enough chunkservers and space for writing. */
final class RemainingNodes {
  private static final int NEEDED = 2;

  private final long before;
  private final long after;
  private long freeBytes;
  private long leavingBytes;
  private long leavingReplicas;

  private RemainingNodes(List<NodeStatus> nodes, BiPredicate<ServerId, String> isLeaving) {
    before = nodes.stream().filter(node -> takesWrites(node, (_, _) -> false)).count();
    after = nodes.stream().filter(node -> takesWrites(node, isLeaving)).count();
    for (NodeStatus node : nodes) {
      if (node.state() == NodeState.LIVE) {
        node.diskReports().forEach(disk -> count(disk, leaves(node.server(), disk, isLeaving)));
      }
    }
  }

  private void count(DiskReport disk, boolean leaves) {
    if (takesWrites(disk) && !leaves) {
      freeBytes += disk.freeBytes();
    } else if (leaves && !disk.details().draining()) {
      leavingBytes += disk.totalBytes() - disk.freeBytes();
      leavingReplicas += disk.details().replicas();
    }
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

  /** Refuses a drain after which writes might stop. */
  void checkDrain(String drained, BaseCommand command) {
    requireEnough(drained);
    requireRoom(
        drained,
        () ->
            command.client().usage("/").storedBytes()
                / Math.max(1, command.await(command.client().admin().status()).replicas()));
  }

  /** Refuses to take away a node that writes need. A dead node can always go. */
  void requireEnough(String leaving) {
    if (after < NEEDED && after < before) {
      throw new LeaseFsException(
          ErrorCode.TOO_FEW_SERVERS,
          "without %s, fewer than two nodes could take new data; add --force to go on"
              .formatted(leaving),
          "add or undrain a node or disk first; see 'leasefs node ls'");
    }
  }

  /**
   * Refuses a drain whose replicas do not fit elsewhere. A disk may also have other files, so its
   * used space is only an upper bound.
   */
  void requireRoom(String drained, LongSupplier meanReplicaBytes) {
    if (leavingBytes > freeBytes && leavingReplicas * meanReplicaBytes.getAsLong() > freeBytes) {
      throw new LeaseFsException(
          ErrorCode.NO_SPACE,
          "the replicas of %s would fill the %s that are free elsewhere; add --force to go on"
              .formatted(drained, Quantities.human(freeBytes)),
          "free or add space first; see 'leasefs df'");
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

  /** A node has no disk reports until its first heartbeat has reached the leader. */
  private static boolean takesWrites(NodeStatus node, BiPredicate<ServerId, String> isLeaving) {
    ServerId server = node.server();
    if (node.state() != NodeState.LIVE) {
      return false;
    }
    return node.diskReports().isEmpty()
        ? !isLeaving.test(server, "")
        : node.diskReports().stream()
            .filter(RemainingNodes::takesWrites)
            .anyMatch(disk -> !leaves(server, disk, isLeaving));
  }

  private static boolean takesWrites(DiskReport disk) {
    return !disk.full() && !disk.failed() && !disk.details().draining();
  }

  private static boolean leaves(
      ServerId server, DiskReport disk, BiPredicate<ServerId, String> isLeaving) {
    return isLeaving.test(server, disk.disk().text())
        || isLeaving.test(server, disk.details().path());
  }
}
