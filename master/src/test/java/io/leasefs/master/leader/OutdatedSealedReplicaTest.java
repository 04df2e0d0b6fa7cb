package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Member;
import io.leasefs.master.leader.World.Copy;
import io.leasefs.master.leader.World.FakeServer;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A member can hold the logged seal and still lack the logged version. */
class OutdatedSealedReplicaTest {
  private final World world = World.with("cs1", "cs2", "cs3", "cs4");

  /** Simulation, seed 13630216 at c0b36ec. */
  @Test
  void memberRestoredToBeforeTheLoggedVersionIsReplaced() {
    ChunkHandle chunk = world.create("/f", 3).last().orElseThrow().handle();
    world.pass(SECOND);
    List<FakeServer> members =
        world.chunk(chunk).active().members().stream()
            .map(member -> world.server(member.server().name()))
            .toList();

    // The primary dies. Both secondaries have a seal that the master never learned of, so the next
    // version starts after that seal.
    for (FakeServer secondary : members.subList(1, 3)) {
      Copy copy = secondary.copy(chunk);
      copy.lastSerial = 1;
      copy.sealed = true;
      copy.seal = Optional.of(new ChunkSeal(1, 0, 0));
    }
    members.getFirst().kill();
    world.pass(200 * SECOND);
    ChunkEntry sealed = world.chunk(chunk);
    assertThat(sealed.seal().orElseThrow().serial()).isLessThan(sealed.active().firstSerial());

    // One of them restarts from a disk image that was taken between the seal and that version.
    FakeServer restored = members.get(1);
    Member outdated = sealed.active().memberAt(restored.id).orElseThrow();
    restored.kill();
    restored.copy(chunk).accepted = 1;
    restored.copy(chunk).promised = 1;
    restored.copy(chunk).lastSerial = 1;
    restored.start();
    world.pass(200 * SECOND);

    ChunkEntry repaired = world.chunk(chunk);
    assertThat(repaired.active().members()).hasSize(3).doesNotContain(outdated);
    assertThat(repaired.active().members())
        .map(member -> world.server(member.server().name()).copy(chunk).accepted)
        .containsOnly(repaired.active().version());
  }
}
