package io.leasefs.chunkserver.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.chunkserver.replica.ReplicaAction.Append;
import io.leasefs.chunkserver.replica.ReplicaAction.Commit;
import io.leasefs.chunkserver.replica.ReplicaAction.Compact;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.DiskState;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.simulator.disk.SimulatedDisk.Operation;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A lack of resources never condemns a replica, and a whole replica is readmitted. */
class TransientErrorsTest {
  private static final ChunkHandle CHUNK = new ChunkHandle(0x51c);
  private static final ChunkNames NAMES = new ChunkNames(CHUNK);

  private StoreFixture fixture = new StoreFixture(1);
  private ChunkModel model;
  private ChunkStore store;

  private StoredChunk write(boolean seal) throws IOException {
    store = fixture.open();
    model = new ChunkModel(new Random(1));
    var _ =
        store.create(
            new ChunkSpec(CHUNK, new FileId(7), 1 << 20, Durability.REPLICATED),
            new ReplicaId(1),
            Certainty.CERTAIN);
    StoredChunk chunk = fixture.chunk(store, CHUNK);
    byte[] bytes = new byte[70_000];
    new Random(1).nextBytes(bytes);
    fixture.submit(
        chunk,
        new Append(1, model.add(MutationKind.APPEND, 0, bytes), false),
        new Commit(2, 1, bytes.length));
    if (seal) {
      fixture.submit(chunk, new Append(3, model.add(MutationKind.SEAL, 0, new byte[0]), false));
    }
    fixture.runAll();
    return chunk;
  }

  private void refuse(Operation refused) {
    fixture.disk.setHook((operation, name) -> {
      if (operation == refused && name.contains("51c")) {
        throw new TransientDiskException("refused");
      }
    });
  }

  private void allow() {
    fixture.disk.setHook((_, _) -> {});
  }

  private Certainty restart() throws IOException {
    fixture.disk.killProcess();
    store = fixture.open();
    return store.chunk(CHUNK).orElseThrow().image().certainty();
  }

  private void markAsOlderVersion(boolean markerFile) throws IOException {
    if (markerFile) {
      NAMES.markFailed(fixture.disk);
    }
    DiskState now = DiskState.read(fixture.disk).orElseThrow();
    new DiskState(
            now.id(),
            now.incarnation(),
            now.lineage(),
            now.boot(),
            false,
            markerFile ? List.of() : List.of(CHUNK),
            true)
        .write(fixture.disk);
  }

  @Test
  void refusedOpenPausesTheReplicaUntilItCanBeRetried() throws IOException {
    StoredChunk chunk = write(false);
    refuse(Operation.OPEN);
    fixture.submit(chunk, new Compact(3, model.snapshotAt(1)));
    fixture.runAll();
    assertThat(store.outOfSpace()).containsExactly(chunk);
    assertThatThrownBy(() -> store.reopen(chunk)).isInstanceOf(TransientDiskException.class);
    allow();
    assertThat(store.reopen(chunk).image().certainty()).isEqualTo(Certainty.CERTAIN);
    assertThat(restart()).isEqualTo(Certainty.CERTAIN);
  }

  @Test
  void refusedOpenStopsTheStartAndMarksNothing() throws IOException {
    write(false);
    refuse(Operation.OPEN);
    assertThatThrownBy(this::restart).isInstanceOf(TransientDiskException.class);
    allow();
    assertThat(restart()).isEqualTo(Certainty.CERTAIN);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void openReplicaMarkedByAnOlderVersionReturnsAsUncertain(boolean markerFile) throws IOException {
    write(false);
    markAsOlderVersion(markerFile);
    refuse(Operation.WRITE);
    assertThat(restart()).isEqualTo(Certainty.DAMAGED);
    allow();
    assertThat(restart()).isEqualTo(Certainty.UNCERTAIN);
    assertThat(restart()).isEqualTo(Certainty.UNCERTAIN);
    assertThat(fixture.disk.bytes(NAMES.data())).isEqualTo(model.contentAt(1));

    store.markOpenReplicasFailed();
    assertThat(restart()).isEqualTo(Certainty.DAMAGED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void markedReplicaWithAFlippedBitStaysOut(boolean compacted) throws IOException {
    StoredChunk chunk = write(false);
    if (compacted) {
      fixture.submit(chunk, new Compact(3, model.snapshotAt(1)));
      fixture.runAll();
    }
    markAsOlderVersion(true);
    fixture.disk.flipBit(NAMES.data(), 69_000, 1);
    assertThat(restart()).isEqualTo(Certainty.DAMAGED);
  }

  @Test
  void sealedReplicaIsRewrittenAfterAFailedFsyncWhereverTheStartIsKilled() throws IOException {
    for (int step = 0; step < 24; step++) {
      fixture = new StoreFixture(step);
      write(true);
      fixture.disk.failForces("51c.data", 1);
      assertThatThrownBy(store::stopClean).isInstanceOf(IOException.class);
      int[] left = {step};
      fixture.disk.setHook((_, name) -> {
        if (name.contains("51c") && left[0]-- == 0) {
          throw new AssertionError("killed");
        }
      });
      try {
        restart();
      } catch (AssertionError e) {
        assertThat(e).hasMessage("killed");
      }
      allow();
      assertThat(restart()).isEqualTo(Certainty.CERTAIN);
      fixture.cutPower();
      assertThat(fixture.disk.bytes(NAMES.data())).isEqualTo(model.contentAt(1));
    }
  }
}
