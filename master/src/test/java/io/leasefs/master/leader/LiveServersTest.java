package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LiveServersTest {
  @Test
  void newLeaderCountsOnlyTheServersThatHaveConnected() {
    World world = World.with("cs1", "cs2", "cs3");
    world.server("cs3").kill();
    world.log.lead();
    world.pass(100 * World.MILLIS);

    assertThat(world.get(world.operator.status()).nodesLive()).isEqualTo(2);
  }
}
