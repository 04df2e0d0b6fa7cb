package io.leasefs.chunkserver.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.chunkserver.replica.ReplicaAction;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.store.chunk.ActionQueue;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Copies on write on a disk whose files can share blocks. */
class ReflinkTest {
  private static final int BLOCK = BlockTable.BLOCK;
  private static final int LENGTH = 8 * BLOCK + 100;
  private static final WholeChunk ORIGINAL = Samples.chunk(1, LENGTH);
  private static final ChunkHandle COPY = new ChunkHandle(2);
  private static final String ORIGINAL_FILE = new ChunkNames(ORIGINAL.spec().handle()).data();
  private static final String COPY_FILE = new ChunkNames(COPY).data();

  private final StoreFixture fixture = new StoreFixture(1);
  private final SimulatedDisk disk = fixture.disk;

  private static ChunkStore withOriginal(StoreFixture fixture) throws IOException {
    fixture.disk.enableReflinks();
    ChunkStore store = fixture.open();
    var _ = Samples.install(store, ORIGINAL, 1);
    return store;
  }

  /** Returns the bytes that the copy shares. */
  private static long copy(ChunkStore store, ChunkHandle handle) throws IOException {
    WholeChunk names = Samples.chunk(handle.value(), 0);
    ChunkInstall install = store.install(names.spec(), names.replica());
    install.shareBlocksOf(ORIGINAL.spec().handle());
    install.write(0, Checksums.of(ORIGINAL.content(), BLOCK), ORIGINAL.content());
    var _ = install.finish(1, ORIGINAL.snapshot(), false);
    return install.sharedBytes();
  }

  private void assertCopyIsIntact(ChunkStore store) throws IOException {
    assertThat(Samples.read(store.chunk(COPY).orElseThrow())).isEqualTo(ORIGINAL.content());
    assertThat(disk.length(COPY_FILE)).isEqualTo(LENGTH);
  }

  @Test
  void copyTakesAlmostNoSpace() throws IOException {
    ChunkStore store = withOriginal(fixture);
    long free = disk.freeBytes();
    assertThat(copy(store, COPY)).isEqualTo(LENGTH);
    assertThat(free - disk.freeBytes()).isLessThan(4096);
    assertCopyIsIntact(store);
  }

  @Test
  void diskWithoutReflinksGetsAWholeCopy() throws IOException {
    ChunkStore store = fixture.open();
    var _ = Samples.install(store, ORIGINAL, 1);
    assertThat(copy(store, COPY)).isZero();
    assertCopyIsIntact(store);
  }

  @Test
  void copyDoesNotInheritAFlippedBit() throws IOException {
    ChunkStore store = withOriginal(fixture);
    disk.flipBit(ORIGINAL_FILE, 3 * BLOCK + 7, 0);
    assertThat(copy(store, COPY)).isEqualTo(LENGTH - BLOCK);
    assertCopyIsIntact(store);
  }

  @Test
  void copyDoesNotInheritABadSector() throws IOException {
    ChunkStore store = withOriginal(fixture);
    disk.breakSector(ORIGINAL_FILE, 3 * BLOCK + 7);
    assertThat(copy(store, COPY)).isEqualTo(LENGTH - BLOCK);
    assertCopyIsIntact(store);
  }

  @Test
  void copyDoesNotInheritBytesBeyondTheContent() throws IOException {
    ChunkStore store = withOriginal(fixture);
    try (DiskFile file = disk.open(ORIGINAL_FILE, false)) {
      file.write(ByteBuffer.wrap(new byte[] {1, 2, 3}), LENGTH);
    }
    var _ = copy(store, COPY);
    assertCopyIsIntact(store);
  }

  @Test
  void copyCompletesADataFileThatIsTooShort() throws IOException {
    ChunkStore store = withOriginal(fixture);
    try (DiskFile file = disk.open(ORIGINAL_FILE, false)) {
      file.truncate(2 * BLOCK + 5);
    }
    assertThat(copy(store, COPY)).isEqualTo(2 * BLOCK);
    assertCopyIsIntact(store);
  }

  @Test
  void damageInASharedBlockIsFoundInEveryReplicaThatHasIt() throws IOException {
    ChunkStore store = withOriginal(fixture);
    for (int handle = 2; handle <= 50; handle++) {
      var _ = copy(store, new ChunkHandle(handle));
    }
    disk.unshare(new ChunkNames(new ChunkHandle(7)).data(), 3 * BLOCK);
    disk.flipBit(COPY_FILE, 3 * BLOCK, 0);

    store.sharedDamage().add(COPY, List.of(3L));
    var _ = store.chunk(COPY).orElseThrow().putBack(3, ORIGINAL.content().slice(3 * BLOCK, BLOCK));
    fixture.runAll();

    List<ReplicaContent> found = new ArrayList<>(store.sharedDamage().step());
    assertThat(found).as("one step is bounded").hasSizeBetween(1, 32);
    found.addAll(store.sharedDamage().step());
    assertThat(found.stream().map(one -> one.handle().value())).hasSize(48).doesNotContain(2L, 7L);
    assertThat(store.sharedDamage().step()).isEmpty();
  }

  @Test
  void damageInAReplicaWithoutSharedBlocksStartsNoSearch() throws IOException {
    ChunkStore store = withOriginal(fixture);
    disk.flipBit(ORIGINAL_FILE, 0, 0);
    store.sharedDamage().add(ORIGINAL.spec().handle(), List.of(0L));
    assertThat(store.sharedDamage().step()).isEmpty();
  }

  @Test
  void powerCutAtAnyPointLeavesNoTrustedPartOfACopy() throws IOException {
    int finished = 0;
    for (int run = 0; run < 120; run++) {
      StoreFixture machine = new StoreFixture(run);
      ChunkStore store = withOriginal(machine);
      machine.disk.dieAfter(run % 20);
      boolean acknowledged = false;
      try {
        var _ = copy(store, COPY);
        acknowledged = true;
        finished++;
      } catch (IOException e) {
        assertThat(machine.disk.isDead()).isTrue();
      }
      machine.cutPower();
      ChunkStore restarted = machine.open();
      Samples.assertHolds(restarted, List.of(ORIGINAL));
      // A journal whose data file has lost its name is opened as damaged.
      boolean trusted = restarted.chunk(COPY).filter(one -> !one.queue().isFailed()).isPresent();
      if (acknowledged || trusted) {
        assertThat(ByteBuffer.wrap(machine.disk.bytes(COPY_FILE))).isEqualTo(ORIGINAL.content());
        assertThat(Samples.read(restarted.chunk(COPY).orElseThrow())).isEqualTo(ORIGINAL.content());
      }
    }
    assertThat(finished).isBetween(1, 119);
  }

  @Test
  void overwriteOfASharedBlockWaitsForSpaceAlsoAfterARestart() throws IOException {
    ChunkStore store = withOriginal(fixture);
    var _ = copy(store, COPY);
    ChunkModel model = new ChunkModel(new Random(1));
    model.add(MutationKind.APPEND, 0, disk.bytes(ORIGINAL_FILE));
    byte[] pages = new byte[4 * 4096];
    new Random(2).nextBytes(pages);
    // The journal's record fits, and one of the four new pages.
    disk.setTotalBytes(disk.totalBytes() - disk.freeBytes() + pages.length + 6000);
    fixture.submit(
        fixture.chunk(store, COPY),
        new ReplicaAction.Append(1, model.add(MutationKind.WRITE, BLOCK, pages), true),
        new ReplicaAction.Commit(2, 2, LENGTH));
    fixture.runAll();
    assertThat(fixture.doneThrough()).isEqualTo(2);
    // The overwrite reaches the data file after the disk's next flush.
    ActionQueue queue = store.chunk(COPY).orElseThrow().queue();
    queue.beginFlush(queue::endFlush);
    fixture.runAll();
    assertThat(fixture.events).last().isInstanceOf(ReplicaEvent.DiskFailed.class);
    assertThat(store.outOfSpace()).hasSize(1);

    disk.killProcess();
    ChunkStore restarted = fixture.open();
    StoredChunk waiting = restarted.chunk(COPY).orElseThrow();
    assertThat(waiting.queue().waitsForSpace()).isTrue();
    assertThatThrownBy(() -> restarted.reopen(waiting)).isInstanceOf(DiskFullException.class);

    disk.setTotalBytes(1 << 30);
    assertThat(Samples.read(restarted.reopen(waiting)))
        .isEqualTo(ByteBuffer.wrap(model.contentAt(2)));
    Samples.assertHolds(restarted, List.of(ORIGINAL));
  }
}
