package io.leasefs.chunkserver.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.leasefs.chunkserver.replica.ReplicaAction.Append;
import io.leasefs.chunkserver.replica.ReplicaAction.Commit;
import io.leasefs.chunkserver.replica.ReplicaAction.Compact;
import io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.chunk.WriteBack;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.VersionStart;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WriteBackTest {
  private static final int MIB = 1 << 20;
  private static final int FILE_BYTES = MIB / 2;
  private static final long MILLI = 1_000_000;

  private final StoreFixture fixture = new StoreFixture(1);
  private final List<String> calls = new ArrayList<>();
  private final ChunkStore store;
  private ChunkModel model = new ChunkModel(new Random(1));
  private long uncachedNanos;
  private Runnable duringFlush = () -> {};

  WriteBackTest() throws IOException {
    store = fixture.open(recording(Disk.class, fixture.disk));
  }

  @Test
  void burstOfSealsSharesOneFlushAtTheNextTick() throws IOException {
    startBurst();
    for (int handle = 10; handle < 14; handle++) {
      seal(handle);
    }
    tick();
    assertThat(calls).filteredOn(call -> call.startsWith("force")).containsExactly("forceAll");
    fixture.cutPower();
    assertThat(fixture.open().chunks())
        .hasSize(8)
        .allMatch(chunk -> chunk.image().endsInSeal() && !chunk.queue().isFailed());
  }

  @Test
  void sharedSealWaitsForAFlushThatBeganAfterItsOverwritesWereApplied() throws IOException {
    startBurst();
    StoredChunk chunk = create(10);
    append(chunk, FILE_BYTES);
    Mutation overwrite = model.add(MutationKind.WRITE, 0, content(10));
    Mutation seal = model.add(MutationKind.SEAL, FILE_BYTES, new byte[0]);
    fixture.submit(
        chunk,
        new Append(2, overwrite, false),
        new Append(3, seal, false),
        new Commit(4, 3, FILE_BYTES),
        new Compact(5, sealedAt(3)));
    fixture.runOne();
    fixture.runOne();
    chunk.queue().beginFlush(chunk.queue()::endFlush);
    fixture.runAll();
    assertThat(chunk.queue().sealAwaitsFlush()).isTrue();

    tick();

    assertThat(chunk.queue().sealAwaitsFlush()).isFalse();
    assertThat(calls).doesNotContain("rename");
  }

  @Test
  void sealAfterAPauseIsFsyncedAtOnce() throws IOException {
    startBurst();
    fixture.pass(3_000 * MILLI);
    assertThat(seal(10).queue().sealAwaitsFlush()).isFalse();
    assertThat(calls).contains("force");
  }

  @Test
  void chunkIsNotPackedBeforeAFlushThatBeganAfterItsSeal() throws IOException {
    startBurst();
    seal(10);
    StoredChunk chunk = create(11);
    append(chunk, FILE_BYTES);
    duringFlush = () -> seal(chunk);
    tick();
    assertThatThrownBy(() -> store.pack(chunk, chunk.image()).join())
        .hasMessageContaining("not been flushed");
    duringFlush = () -> {};
    tick();
    assertThat(chunk.queue().sealAwaitsFlush()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sharedSealIsCommittedAfterARestart(boolean cleanStop) throws IOException {
    startBurst();
    seal(10);
    if (cleanStop) {
      store.stopClean();
      fixture.cutPower();
    } else {
      tick();
    }
    StoredChunk chunk = fixture.chunk(fixture.open(), new ChunkHandle(10));
    assertThat(chunk.committedSerial()).isEqualTo(2);
    assertThat(Samples.read(chunk)).isEqualTo(ByteBuffer.wrap(content(FILE_BYTES)));
  }

  @Test
  void streamsOfASlowDiskTakeTurnsForAWhile() throws IOException {
    StoredChunk chunk = create(1);
    uncachedNanos = 100 * MILLI;
    for (int i = 0; i < 5; i++) {
      append(chunk, MIB);
    }
    assertThat(threadsOfTwoStreams(2)).isEqualTo(1);
    fixture.pass(60_000 * MILLI);
    assertThat(threadsOfTwoStreams(4)).isEqualTo(2);
  }

  @Test
  void streamsOfAFastDiskDoNotTakeTurns() throws IOException {
    StoredChunk chunk = create(1);
    uncachedNanos = 9 * MILLI;
    for (int i = 0; i < 60; i++) {
      append(chunk, MIB);
    }
    assertThat(threadsOfTwoStreams(2)).isEqualTo(2);
  }

  private int threadsOfTwoStreams(long handle) throws IOException {
    List<StoredChunk> chunks = List.of(create(handle), create(handle + 1));
    Mutation first = model.add(MutationKind.APPEND, 0, content(MIB));
    int before = fixture.blockingTasks;
    chunks.forEach(chunk -> fixture.submit(chunk, new Append(1, first, false)));
    fixture.runAll();
    return fixture.blockingTasks - before;
  }

  @Test
  void framesThatArriveWhileAStreamWaitsJoinItsWrite() throws IOException {
    StoredChunk chunk = create(1);
    fixture.submit(chunk, new Append(1, model.add(MutationKind.APPEND, 0, content(MIB)), false));
    fixture.runOne();
    append(chunk, MIB);
    assertThat(calls).filteredOn("writeUncached"::equals).hasSize(1);
    assertThat(fixture.doneThrough()).isEqualTo(2);
  }

  @Test
  void streamWaitsWhileTheFlushesLagBehind() throws IOException {
    StoredChunk chunk = create(1);
    int frames = (int) (WriteBack.FLUSH_BYTES / (MIB / 4));
    duringFlush =
        () -> {
          duringFlush = () -> {};
          for (int i = 0; i < 2 * frames; i++) {
            append(chunk, MIB / 4);
          }
          assertThat(fixture.doneThrough()).isEqualTo(3L * frames - 1);
        };
    for (int i = 0; i < frames; i++) {
      append(chunk, MIB / 4);
    }
    assertThat(fixture.doneThrough()).isEqualTo(3L * frames);
    assertThat(calls).filteredOn("forceAll"::equals).hasSize(2);
  }

  private void startBurst() throws IOException {
    for (int handle = 1; handle <= 4; handle++) {
      seal(handle);
    }
    calls.clear();
  }

  private void tick() {
    store.maintain();
    fixture.runAll();
  }

  private StoredChunk create(long number) throws IOException {
    ChunkHandle handle = new ChunkHandle(number);
    model = new ChunkModel(new Random(1));
    store.create(
        new ChunkSpec(handle, new FileId(7), 256L * MIB, Durability.REPLICATED),
        new ReplicaId(number),
        Certainty.CERTAIN);
    return fixture.chunk(store, handle);
  }

  private void append(StoredChunk chunk, int bytes) {
    Mutation mutation = model.add(MutationKind.APPEND, model.length(), content(bytes));
    fixture.submit(chunk, new Append(mutation.serial(), mutation, false));
    fixture.runAll();
  }

  private static byte[] content(int bytes) {
    byte[] content = new byte[bytes];
    content[0] = 1;
    return content;
  }

  private StoredChunk seal(long handle) throws IOException {
    StoredChunk chunk = create(handle);
    append(chunk, FILE_BYTES);
    seal(chunk);
    return chunk;
  }

  private void seal(StoredChunk chunk) {
    Mutation seal = model.add(MutationKind.SEAL, FILE_BYTES, new byte[0]);
    fixture.submit(
        chunk,
        new Append(2, seal, false),
        new Commit(3, 2, FILE_BYTES),
        new Compact(4, sealedAt(2)));
    fixture.runAll();
  }

  private static Snapshot sealedAt(long serial) {
    SealPoint point =
        new SealPoint(
            serial, FILE_BYTES, Optional.of(Crc32c.of(ByteBuffer.wrap(content(FILE_BYTES)))));
    return new Snapshot(
        serial,
        FILE_BYTES,
        List.of(new VersionStart(1, 0)),
        List.of(),
        List.of(),
        0,
        List.of(),
        0,
        Optional.of(point));
  }

  private <T> T recording(Class<T> type, T target) {
    return Reflection.newProxy(
        type,
        (_, method, arguments) -> {
          calls.add(method.getName());
          Object result = method.invoke(target, arguments);
          switch (method.getName()) {
            case "writeUncached" -> fixture.pass(uncachedNanos);
            case "forceAll" -> duringFlush.run();
            default -> {}
          }
          return result instanceof DiskFile file ? recording(DiskFile.class, file) : result;
        });
  }
}
