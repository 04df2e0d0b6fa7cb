package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.simulator.rules.DiskDamage;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which losses the simulator may blame on its own faults. */
class DiskDamageTest {
  private static final long SECOND = 1_000_000_000L;

  @Test
  void chunkIsGivenUpOnlyWhenFaultsHaveHitAllItsMembers() {
    try (Script script = new Script(1, 3)) {
      ChunkHandle chunk = store(script);
      DiskDamage damage = script.world.checks().damage;

      for (ChunkNode node : script.world.chunkServers().nodes()) {
        assertThat(damage.hasHitAllMembers(chunk)).isFalse();
        script.world.disks().wipe(node);
      }

      assertThat(damage.hasHitAllMembers(chunk)).isTrue();
    }
  }

  @Test
  void replicaThatWasCopiedAfterAFaultIsNotHit() {
    try (Script script = new Script(1, 3)) {
      ChunkHandle chunk = store(script);
      List<ChunkNode> nodes = script.world.chunkServers().nodes();
      ChunkNode first = nodes.getFirst();
      script.world.disks().wipe(first);
      script.restart(first);
      script.pass(30 * SECOND);
      assertThat(script.chunk().active().memberAt(first.id())).isPresent();

      nodes.subList(1, 3).forEach(script.world.disks()::wipe);

      assertThat(script.world.checks().damage.hasHitAllMembers(chunk)).isFalse();
    }
  }

  private static ChunkHandle store(Script script) {
    Script.Writer writer = script.writer(1);
    var _ = writer.appendAndWait(5 * SECOND);
    writer.close();
    writer.kill();
    return script.chunk().handle();
  }
}
