package io.leasefs.chunkserver.store;

import static io.leasefs.chunkserver.store.Samples.assertHolds;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.chunkserver.store.directory.WholeFile;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.IOException;
import java.util.List;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Small files are deleted from a disk that has no free byte. */
class FullDiskCompactionTest {
  private static final int LENGTH = 200_000;
  private static final List<WholeChunk> CHUNKS = Samples.chunks(1, 60, LENGTH);

  private StoreFixture fixture = new StoreFixture(1);
  private ChunkStore store = fixture.open();

  FullDiskCompactionTest() throws IOException {}

  @Test
  void spaceComesBackEachTimeAlthoughTheLiveRecordsExceedTheReserve() throws IOException {
    store(60);
    fillDisk();
    delete(60, handle -> handle % 2 == 1);
    maintain();
    assertThat(fixture.disk.freeBytes()).isGreaterThan(30L * LENGTH);

    fillDisk();
    delete(60, handle -> handle % 4 == 2);
    maintain();
    assertThat(fixture.disk.freeBytes()).isGreaterThan(15L * LENGTH);

    fixture.cutPower();
    store = fixture.open();
    assertThat(store.count()).isEqualTo(15);
    assertHolds(store, select(60, handle -> handle % 4 == 0));
  }

  @Test
  void packWithLittleGarbageIsCompactedOnlyOnANearlyFullDisk() throws IOException {
    store(60);
    delete(60, handle -> handle % 10 == 1);
    maintain();
    assertThat(store.packCompactions()).isZero();

    fillDisk();
    maintain();

    assertThat(store.packCompactions()).isEqualTo(1);
    assertThat(fixture.disk.freeBytes()).isGreaterThan(6L * LENGTH);
  }

  @Test
  @Tag("slow")
  void crashAtAnyStepLosesAndRevivesNothing() throws IOException {
    store(12);
    WholeFile.keepSpare(fixture.disk);
    fixture.disk.killProcess();
    store = fixture.open();
    delete(12, handle -> handle % 3 == 0);
    store.stopClean();
    SimulatedDisk.Image before = fixture.disk.image();

    boolean crashed = true;
    for (int run = 0; crashed; run++) {
      fixture = new StoreFixture(run);
      fixture.disk.restore(before);
      store = fixture.open();
      fillDisk();
      fixture.disk.dieAfter(run);
      maintain();
      crashed = fixture.disk.isDead();

      fixture.cutPower();
      store = fixture.open();
      assertThat(store.count()).isEqualTo(8);
      assertHolds(store, select(12, handle -> handle % 3 != 0));
      maintain();
      assertThat(packBytes()).as("run %d", run).isLessThan(10L * LENGTH);
    }
  }

  private void store(int count) throws IOException {
    var _ = store.storeWhole(CHUNKS.subList(0, count), true);
    fixture.runAll();
    maintain();
  }

  private void delete(int count, LongPredicate handles) throws IOException {
    for (WholeChunk chunk : select(count, handles)) {
      store.delete(chunk.spec().handle());
    }
  }

  private static List<WholeChunk> select(int count, LongPredicate handles) {
    return CHUNKS.subList(0, count).stream()
        .filter(chunk -> handles.test(chunk.spec().handle().value()))
        .toList();
  }

  private long packBytes() throws IOException {
    return fixture.disk.list("packs").stream()
        .mapToLong(name -> fixture.disk.length("packs/" + name))
        .sum();
  }

  private void fillDisk() {
    fixture.disk.setTotalBytes(fixture.disk.totalBytes() - fixture.disk.freeBytes());
  }

  private void maintain() {
    for (int i = 0; i < 3; i++) {
      store.maintain();
      fixture.runAll();
    }
  }
}
