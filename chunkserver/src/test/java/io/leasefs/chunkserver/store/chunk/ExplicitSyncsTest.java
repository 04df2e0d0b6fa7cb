package io.leasefs.chunkserver.store.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.replica.ReplicaAction.Append;
import io.leasefs.chunkserver.replica.ReplicaAction.Commit;
import io.leasefs.chunkserver.store.ChunkModel;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.StoreFixture;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.simulator.disk.SimulatedDisk.Operation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ExplicitSyncsTest {
  private static final ChunkHandle HANDLE = new ChunkHandle(0x51c);

  private StoreFixture fixture;
  private ChunkModel model;
  private StoredChunk chunk;
  private long nextId;

  private void create(int seed) throws IOException {
    fixture = new StoreFixture(seed);
    model = new ChunkModel(new Random(seed));
    nextId = 1;
    ChunkStore store = fixture.open();
    var _ =
        store.create(
            new ChunkSpec(HANDLE, new FileId(7), 64 << 20, Durability.REPLICATED),
            new ReplicaId(0x51d),
            Certainty.CERTAIN);
    chunk = fixture.chunk(store, HANDLE);
  }

  private void append(int bytes) {
    byte[] payload = new byte[bytes];
    new Random(nextId).nextBytes(payload);
    long id = nextId++;
    fixture.submit(
        chunk, new Append(id, model.add(MutationKind.APPEND, model.length(), payload), false));
    while (fixture.doneThrough() < id) {
      assertThat(fixture.runOne()).isTrue();
    }
  }

  private void sync() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    chunk.queue().sync(done);
    while (!done.isDone()) {
      assertThat(fixture.runOne()).isTrue();
    }
    done.join();
  }

  @Test
  void aWriterThatAlwaysSyncsGetsOneEarlyFsyncPerAppend() throws IOException {
    create(1);
    for (int i = 0; i < 2; i++) {
      append(1000);
      sync();
    }
    List<String> forced = new ArrayList<>();
    fixture.disk.setHook((operation, name) -> {
      if (operation == Operation.FORCE) {
        forced.add(name);
      }
    });

    append(1000);
    fixture.runAll();
    assertThat(forced).containsExactly("chunks/1c/51c.journal");
    sync();
    assertThat(forced).hasSize(1);

    for (int i = 0; i < 5; i++) {
      append(1000);
      fixture.runAll();
    }
    assertThat(forced).as("after the writer stopped syncing").hasSize(2);
  }

  @Test
  void restartedReplicaSyncsItsSealBecauseItMayHaveSyncedBytes() throws IOException {
    create(1);
    append(20_000);
    sync();
    fixture.cutPower();
    chunk = fixture.chunk(fixture.open(), HANDLE);
    append(20_000);

    assertThat(forcedBySeal()).contains("chunks/1c/51c.data", "chunks/1c/51c.journal");
  }

  @Test
  void sealOfANewReplicaThatWasNeverSyncedWaitsForNoFsync() throws IOException {
    create(1);
    append(20_000);

    assertThat(forcedBySeal()).isEmpty();
  }

  /** Seals the chunk, and returns the files that were synced before that was reported as done. */
  private List<String> forcedBySeal() {
    List<String> forced = new ArrayList<>();
    fixture.disk.setHook((operation, name) -> {
      if (operation == Operation.FORCE) {
        forced.add(name);
      }
    });
    long id = nextId++;
    fixture.submit(
        chunk, new Append(id, model.add(MutationKind.SEAL, model.length(), new byte[0]), false));
    while (fixture.doneThrough() < id) {
      assertThat(fixture.runOne()).isTrue();
    }
    return forced;
  }

  @Test
  void syncedBytesSurviveAPowerCut() throws IOException {
    for (int seed = 0; seed < 100; seed++) {
      create(seed);
      Random random = new Random(seed);
      append(100);
      sync();
      long synced = 1;
      for (int i = random.nextInt(15); i > 0; i--) {
        append(random.nextInt(5) == 0 ? 20_000 : 1 + random.nextInt(3000));
        if (random.nextInt(4) > 0) {
          sync();
          synced = model.lastSerial();
        }
      }

      fixture.cutPower();
      chunk = fixture.chunk(fixture.open(), HANDLE);
      fixture.submit(chunk, new Commit(1, synced, model.lengthAt(synced)));
      fixture.runAll();

      byte[] expected = model.contentAt(synced);
      assertThat(chunk.read(0, expected.length, Long.MAX_VALUE, ByteBuffer::allocate).payload())
          .as("seed " + seed)
          .isEqualTo(ByteBuffer.wrap(expected));
    }
  }
}
