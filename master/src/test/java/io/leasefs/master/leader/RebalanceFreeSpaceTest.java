package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Rebalance;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RebalanceFreeSpaceTest {
  @Test
  void replicasThatTakeNoSpaceAreNotMoved() {
    World world = World.with("cs1", "cs2", "cs3");
    world.writeSmallFiles(IntStream.range(0, 20).mapToObj(i -> "/f" + i).toList());
    world.server("empty").start();
    world.servers.values().forEach(server -> server.freeBytes = 1L << 41);
    world.pass(2 * SECOND);

    world.get(world.operator.rebalance(new Rebalance.Request(Rebalance.Action.START, 5, 1 << 30)));
    world.pass(5 * SECOND);

    assertThat(world.server("empty").copies).isEmpty();
    assertThat(world.get(world.operator.rebalance(Rebalance.Request.STATUS)).state())
        .isEqualTo(Rebalance.State.BALANCED);
  }

  @Test
  void serverThatOtherFilesFillReceivesNoReplicas() {
    World world = World.with("cs1", "cs2", "cs3");
    world.writeSmallFiles(IntStream.range(0, 20).mapToObj(i -> "/f" + i).toList());
    world.server("full").freeBytes /= 2;
    world.server("full").start();
    world.server("empty").start();
    world.pass(2 * SECOND);

    world.get(world.operator.rebalance(new Rebalance.Request(Rebalance.Action.START, 5, 1 << 30)));
    world.pass(5 * SECOND);

    assertThat(world.server("full").copies).isEmpty();
    assertThat(world.server("empty").copies).hasSize(15);
    assertThat(world.get(world.operator.rebalance(Rebalance.Request.STATUS)).state())
        .isEqualTo(Rebalance.State.BALANCED);
  }
}
