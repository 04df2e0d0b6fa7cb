package io.leasefs.chunkserver.store;

import static io.leasefs.chunkserver.store.Samples.chunk;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.simulator.disk.SimulatedDisk.Operation;
import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three corrupt replicas, one of each layout. */
class CorruptReplicasTest {
  private static final ChunkHandle PACKED = new ChunkHandle(1);
  private static final ChunkHandle LARGE = new ChunkHandle(2);
  private static final ChunkHandle JOURNALED = new ChunkHandle(3);
  private static final List<ChunkHandle> ALL = List.of(PACKED, LARGE, JOURNALED);

  private final StoreFixture fixture = new StoreFixture(1);
  private ChunkStore store = fixture.open();

  CorruptReplicasTest() throws IOException {}

  @BeforeEach
  void storeAndCorrupt() throws IOException {
    var _ = store.storeWhole(List.of(chunk(1, 200_000)), true);
    StoredChunk large = Samples.install(store, chunk(2, 300_000), 1);
    var entry = store.pack(large, large.image());
    fixture.runAll();
    store.retire(large, entry.resultNow());
    var _ = Samples.install(store, chunk(3, 300_000), 1);
    maintain();
    fixture.disk.forceAll();
    flipBits();
  }

  @Test
  void replicasOfEveryLayoutStayCorruptAfterAPowerCut() throws IOException {
    findAll();

    restart();

    assertThat(known()).isEqualTo(ALL);
    assertThat(store.sealedAfter(0, 10))
        .hasSize(2)
        .allMatch(report -> report.state() == ReplicaState.DAMAGED)
        .allMatch(ReplicaReport::mendable);
  }

  @Test
  void replicaThatWasRepairedWithoutAnUpdateOfTheListIsIntact() throws IOException {
    findAll();
    flipBits();

    restart();
    maintain();

    assertThat(known()).isEmpty();
    assertThat(requireNonNull(store.sealed(PACKED)).report().state())
        .isEqualTo(ReplicaState.SEALED);
    assertThat(fixture.disk.exists(CorruptRecord.NAME)).isFalse();
  }

  @Test
  void nextReplicaOfADeletedChunkIsIntact() throws IOException {
    findAll();

    store.delete(PACKED);
    var stored = store.storeWhole(List.of(Samples.asReplica(chunk(1, 200_000), 9)), true);
    maintain();

    assertThat(stored.resultNow().getFirst().state()).isEqualTo(ReplicaState.SEALED);
    assertThat(CorruptRecord.read(fixture.disk)).containsExactly(LARGE, JOURNALED);
  }

  @Test
  void listIsWrittenOnceAFullDiskHasSpaceAndLeavesTheSpareFile() throws IOException {
    List<String> before = fixture.disk.names();
    long total = fixture.disk.totalBytes();
    fixture.disk.setTotalBytes(total - fixture.disk.freeBytes());
    findAll();
    assertThat(known()).isEqualTo(ALL);
    assertThat(fixture.disk.names()).containsAll(before).doesNotContain(CorruptRecord.NAME);

    fixture.disk.setTotalBytes(total);
    maintain();
    restart();

    assertThat(known()).isEqualTo(ALL);
  }

  @Test
  void corruptEntryLosesOnlyItself() throws IOException {
    findAll();
    fixture.disk.flipBit(CorruptRecord.NAME, 7, 2);

    restart();

    assertThat(known()).containsExactly(LARGE, JOURNALED);
  }

  @Test
  void unreadableListDoesNotPreventTheStart() throws IOException {
    findAll();
    fixture.disk.breakSector(CorruptRecord.NAME, 0);

    restart();

    assertThat(store.count()).isEqualTo(3);
  }

  @Test
  void transientErrorPostponesTheVerification() throws IOException {
    findAll();
    fixture.disk.setHook((operation, name) -> {
      if (operation == Operation.READ && name.equals(new ChunkNames(LARGE).data())) {
        throw new TransientDiskException("too many open files");
      }
    });

    restart();

    assertThat(known()).containsExactly(PACKED, JOURNALED);
    fixture.disk.setHook((_, _) -> {});
    assertThat(store.corrupt().verifyNext().map(ReplicaContent::handle)).contains(LARGE);
  }

  @Test
  void slowDiskLeavesTheRemainingReplicasForLater() throws IOException {
    findAll();
    fixture.disk.setHook((operation, name) -> {
      if (operation == Operation.READ && name.equals(new ChunkNames(LARGE).data())) {
        fixture.pass(CorruptReplicas.VERIFY_NANOS);
      }
    });

    restart();

    assertThat(known()).containsExactly(PACKED, LARGE);
    assertThat(store.corrupt().verifyNext().map(ReplicaContent::handle)).contains(JOURNALED);
  }

  @Test
  void listIsBounded() {
    LongStream.rangeClosed(1, CorruptRecord.MAX_CHUNKS + 1)
        .forEach(handle -> store.corrupt().add(new ChunkHandle(handle)));
    fixture.runAll();

    assertThat(fixture.disk.length(CorruptRecord.NAME)).isEqualTo(12 * 4_096);
  }

  private void flipBits() throws IOException {
    fixture.disk.flipBit("packs/00000001.pack", 150_000, 0);
    fixture.disk.flipBit(new ChunkNames(LARGE).data(), 299_999, 0);
    fixture.disk.flipBit(new ChunkNames(JOURNALED).data(), 100_000, 0);
  }

  private void findAll() {
    ALL.forEach(store.corrupt()::add);
    fixture.runAll();
  }

  private List<ChunkHandle> known() {
    return ALL.stream().filter(store.corrupt()::contains).toList();
  }

  private void maintain() {
    store.maintain();
    fixture.runAll();
  }

  private void restart() throws IOException {
    fixture.cutPower();
    store = fixture.open();
  }
}
