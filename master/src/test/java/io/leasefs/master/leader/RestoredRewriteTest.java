package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.RewriteOrigins;
import io.leasefs.common.security.Role;
import io.leasefs.master.log.Operation;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whose rewrites replace the lost chunk of a file that ann and the group staff may write. */
class RestoredRewriteTest {
  private static final FilePath DIR = FilePath.parse("/d");
  private static final FilePath FILE = DIR.child("f");
  private static final Identity ANN = new Identity("ann", Role.USER);

  private final World world = World.with("cs1", "cs2", "cs3");

  @BeforeEach
  void writeFile() {
    world.writeSmallFiles(List.of(FILE.text()));
    world.get(
        world.client.setOwner(world.request(), FILE, Optional.of("ann"), Optional.of("staff")));
    world.get(
        world.client.setAttributes(
            world.request(),
            FILE,
            new MasterApi.Attributes(Optional.empty(), Optional.of(0464), Optional.empty())));
  }

  @ParameterizedTest
  @CsvSource({
    "ann,USER,other,true",
    "bob,USER,staff,true",
    "ops,ADMIN,other,true",
    "bob,USER,other,false"
  })
  void onlyAWritersRewriteIsAdopted(String name, Role role, String group, boolean adopted) {
    ChunkHandle original = chunkOf(FILE);
    ChunkHandle rewrite = store(FILE, 1, new Identity(name, role, List.of(group)));
    loseChunkAndRestore();
    assertThat(chunkOf(FILE)).isEqualTo(adopted ? rewrite : original);
  }

  @Test
  void newerRewriteWithoutPermissionDoesNotHideTheOwners() {
    ChunkHandle owners = store(FILE, 1, ANN);
    store(FILE, 2, new Identity("bob", Role.USER));
    loseChunkAndRestore();
    assertThat(chunkOf(FILE)).isEqualTo(owners);
  }

  @Test
  void ownerCannotRewriteASnapshot() {
    FilePath kept =
        world.get(world.client.createSnapshot(world.request(), DIR, "s")).path().child("f");
    ChunkHandle original = chunkOf(kept);
    store(kept, 1, ANN);
    loseChunkAndRestore();
    assertThat(chunkOf(kept)).isEqualTo(original);
  }

  @Test
  void repairOfACommittedRewriteNeedsNoWriter() {
    ChunkHandle rewrite = store(FILE, 1, ANN);
    loseChunkAndRestore();
    world.server("cs4").start();
    world.server("cs1").kill();
    world.pass(900 * SECOND);
    assertThat(world.server("cs4").copy(rewrite).spec.origin()).isEqualTo(ChunkOrigin.REWRITE);
  }

  private ChunkHandle store(FilePath file, int number, Identity writer) {
    ChunkSpec original = world.chunk(chunkOf(file)).spec();
    var handle = new ChunkHandle(original.handle().value() + 10_000 + number);
    for (World.FakeServer server : world.servers.values()) {
      var copy =
          new World.Copy(
              new ChunkSpec(
                  handle,
                  world.state.lookUp(file),
                  original.capacityBytes(),
                  original.durability(),
                  RewriteOrigins.of(writer)));
      copy.replica = new ReplicaId(handle.value());
      copy.lastSerial = 1;
      copy.committedSerial = 1;
      copy.length = 7;
      copy.seal = Optional.of(new ChunkSeal(1, 7, 9));
      copy.sealed = true;
      copy.state = Heartbeat.ReplicaState.SEALED;
      server.copies.put(handle, copy);
    }
    return handle;
  }

  private void loseChunkAndRestore() {
    world.servers.values().forEach(server -> server.copies.remove(chunkOf(FILE)));
    world.log.follow(new Operation.MarkRestored());
    world.log.lead();
    world.pass(world.terms.grantorValidityNanos());
    world.get(world.operator.raiseGeneration());
    world.pass(20 * SECOND);
  }

  private ChunkHandle chunkOf(FilePath file) {
    return world.state.file(world.state.lookUp(file)).orElseThrow().chunks().getFirst();
  }
}
