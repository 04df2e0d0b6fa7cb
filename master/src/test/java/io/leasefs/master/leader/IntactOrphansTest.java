package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.master.leader.World.FakeServer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A sealed chunk has one good member, and both other servers hold intact orphans. */
class IntactOrphansTest {
  private final World world = World.with("cs1", "cs2", "cs3");
  private final ChunkHandle chunk = world.closed("/f");

  @BeforeEach
  void orphanTwoReplicas() {
    for (String name : new String[] {"cs2", "cs3"}) {
      world.server(name).copy(chunk).replica = new ReplicaId(1);
      world.server(name).sendInFull();
    }
  }

  @Test
  void chunkIsRepaired() {
    world.pass(120 * SECOND);
    assertThat(world.chunk(chunk).active().members())
        .hasSize(3)
        .allMatch(
            one -> world.server(one.server().name()).copy(chunk).replica.equals(one.replica()));
  }

  @Test
  void oneOrphanIsKeptUntilACopySucceeds() {
    for (FakeServer server : world.servers.values()) {
      server.makesCopies = false;
    }
    world.pass(120 * SECOND);
    assertThat(world.servers.values()).filteredOn(one -> one.copies.containsKey(chunk)).hasSize(2);
  }
}
