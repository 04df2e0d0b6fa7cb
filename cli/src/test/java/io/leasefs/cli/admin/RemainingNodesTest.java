package io.leasefs.cli.admin;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each node has one disk of 100 bytes with 10 replicas. */
class RemainingNodesTest {
  @Test
  void drainMustLeaveTwoNodesUnlessItsNodeIsDead() {
    var nodes = List.of(node("a", NodeState.DEAD, 90), live("b", 90), live("c", 90));
    assertThatCode(() -> drain(nodes, "a", 1)).doesNotThrowAnyException();
    assertThatThrownBy(() -> drain(nodes, "b", 1)).hasMessageContaining("fewer than two");
  }

  @Test
  void drainMustNotFillTheOtherNodes() {
    var nodes = List.of(live("a", 20), live("b", 20), live("c", 20), live("d", 20));
    assertThatThrownBy(() -> drain(nodes, "a", 8)).hasMessageContainingAll("would fill", "--force");
  }

  @Test
  void otherFilesOnItsDiskDoNotPreventADrain() {
    var nodes = List.of(live("a", 20), live("b", 20), live("c", 20), live("d", 20));
    assertThatCode(() -> drain(nodes, "a", 1)).doesNotThrowAnyException();
  }

  private static void drain(List<NodeStatus> nodes, String name, long replicaBytes) {
    RemainingNodes remaining = RemainingNodes.withoutNodes(nodes, List.of(new ServerId(name)));
    remaining.requireEnough(name);
    remaining.requireRoom(name, () -> replicaBytes);
  }

  private static NodeStatus live(String name, long freeBytes) {
    return node(name, NodeState.LIVE, freeBytes);
  }

  private static NodeStatus node(String name, NodeState state, long freeBytes) {
    ServerAddress address = new ServerAddress(name, 9000);
    DiskId disk = new DiskId(name.repeat(32));
    var details = new DiskDetails("/data", "", false, 10, 0, false, 0, false, false, false);
    return new NodeStatus(
        new ServerId(name),
        state,
        Endpoints.of(address),
        address,
        "r1",
        new SessionId(1),
        1,
        0,
        0,
        0,
        10,
        freeBytes,
        100,
        List.of(disk),
        0,
        false,
        Release.CURRENT,
        List.of(new DiskReport(disk, freeBytes, 100, false, false, details)));
  }
}
