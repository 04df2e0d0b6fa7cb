package io.leasefs.chunkserver.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.chunkserver.read.ReadFailure;
import io.leasefs.chunkserver.replica.ReplicaAction.Append;
import io.leasefs.chunkserver.replica.ReplicaAction.Commit;
import io.leasefs.chunkserver.replica.ReplicaAction.DiskAction;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.WholeFile;
import io.leasefs.chunkserver.store.journal.JournalCodec;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.simulator.disk.SimulatedDisk.Operation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ChunkStoreTest {
  private final StoreFixture fixture = new StoreFixture(5);
  private final Random random = new Random(5);

  private static ChunkSpec spec(long handle, Durability durability) {
    return new ChunkSpec(new ChunkHandle(handle), new FileId(7), 64 << 20, durability);
  }

  private StoredChunk create(ChunkStore store, long handle) throws IOException {
    var _ =
        store.create(
            spec(handle, Durability.REPLICATED), new ReplicaId(handle + 1), Certainty.CERTAIN);
    return fixture.chunk(store, new ChunkHandle(handle));
  }

  /** Appends so much that everything is committed. */
  private ChunkModel fill(StoredChunk chunk, int bytes) {
    ChunkModel model = new ChunkModel(random);
    List<DiskAction> actions = new ArrayList<>();
    long id = 1;
    for (int left = bytes; left > 0; left -= 50_000) {
      byte[] payload = new byte[Math.min(left, 50_000)];
      random.nextBytes(payload);
      actions.add(new Append(id++, model.add(MutationKind.APPEND, model.length(), payload), false));
    }
    actions.add(new Commit(id, model.lastSerial(), model.length()));
    chunk.queue().submit(actions);
    fixture.runAll();
    model.committed = model.lastSerial();
    return model;
  }

  private final Random marks = new Random(1);

  private VolumeSet start(ChunkStore store) throws IOException {
    return FixedVolumes.of(List.of(store), marks::nextLong);
  }

  @Test
  void aDiskKeepsItsIdAndRaisesItsIncarnation() throws IOException {
    ChunkStore store = fixture.open();
    DiskId id = store.diskId();
    assertThat(id.text()).hasSize(32);
    assertThat(start(store).raiseIncarnation(1)).isEqualTo(2);
    fixture.cutPower();
    ChunkStore again = fixture.open();
    assertThat(start(again).diskIds()).containsExactly(id);
    assertThat(again.incarnation().number()).isEqualTo(3);
  }

  @Test
  void aDiskKeepsItsMarkUntilARegistrationIsConfirmed() throws IOException {
    Lineage first = start(fixture.open()).lineage();
    fixture.cutPower();
    VolumeSet again = start(fixture.open());
    assertThat(again.lineage()).isEqualTo(first);

    again.confirmIncarnation();
    fixture.cutPower();
    Lineage next = start(fixture.open()).lineage();
    assertThat(next.confirmed()).isEqualTo(2);
    assertThat(next.mark()).isNotIn(0L, first.mark());
  }

  /** Certain and empty it could seed, and all that its server had acknowledged would be cut. */
  @Test
  void interruptedUncertainCreationLeavesNoCertainReplica() throws IOException {
    ChunkHandle handle = new ChunkHandle(0x36);
    for (int seed = 0; seed < 64; seed++) {
      StoreFixture other = new StoreFixture(seed);
      ChunkStore store = other.open();
      int[] left = {seed / 4};
      other.disk.setHook((operation, name) -> {
        if (left[0]-- == 0) {
          throw new AssertionError("killed"); // no exception: nothing may handle it
        }
      });
      try {
        var _ =
            store.create(
                new ChunkSpec(handle, new FileId(7), 1 << 20, Durability.SYNCED),
                new ReplicaId(0x36),
                Certainty.UNCERTAIN);
      } catch (AssertionError e) {
        assertThat(e).hasMessage("killed");
      }
      left[0] = -1;
      other.disk.killProcess();
      if (seed % 4 > 0) {
        other.cutPower();
      }
      assertThat(other.open().chunks())
          .as("seed %d", seed)
          .allMatch(chunk -> chunk.image().certainty() == Certainty.UNCERTAIN);
    }
  }

  @Test
  void aFirstStartThatWasCutOffIsBegunAgain() throws IOException {
    fixture.disk.dieAfter(262); // the folders are there, the file 'disk' is not
    assertThatThrownBy(() -> fixture.open()).isInstanceOf(IOException.class);
    fixture.disk.killProcess();
    assertThat(fixture.disk.exists("chunks/ff")).isTrue();
    assertThat(fixture.disk.exists("disk")).isFalse();
    assertThat(start(fixture.open()).raiseIncarnation(1)).isEqualTo(2);
  }

  @Test
  void chunksWithoutTheDisksOwnFileAreDamage() throws IOException {
    var _ = fill(create(fixture.open(), 0x51c), 1000);
    fixture.disk.killProcess();
    fixture.disk.delete("disk");
    assertThatThrownBy(() -> fixture.open())
        .isInstanceOf(LeaseFsException.class)
        .hasMessageContaining("no file 'disk'");
  }

  @Test
  void aChunkIsMadeOnceAndDeletedForGood() throws IOException {
    ChunkStore store = fixture.open();
    var _ = create(store, 0x51c);
    assertThatThrownBy(() -> create(store, 0x51c))
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ALREADY_EXISTS));
    store.delete(new ChunkHandle(0x51c));
    assertThat(store.contains(new ChunkHandle(0x51c))).isFalse();
    assertThat(store.chunk(new ChunkHandle(0x51c))).isEmpty();
    assertThat(fixture.disk.names()).containsExactly("disk");
    fixture.disk.killProcess();
    assertThat(fixture.open().chunks()).isEmpty();
  }

  /** A power cut may take the names of a young chunk, and leave the mark that was forced. */
  @Test
  void failureMarkOfADeletedReplicaDoesNotApplyToTheNext() throws IOException {
    var _ = fixture.open();
    fixture.disk.open("chunks/1c/51c.failed", true).close();
    fixture.disk.forceFolder("chunks/1c");
    fixture.cutPower();

    ChunkStore store = fixture.open();
    var _ = fill(create(store, 0x51c), 1000);
    fixture.cutPower();
    fixture.disk.killProcess();

    assertThat(fixture.disk.exists("chunks/1c/51c.failed")).isFalse();
    assertThat(fixture.open().chunk(new ChunkHandle(0x51c)))
        .matches(chunk -> chunk.isEmpty() || chunk.get().image().certainty() != Certainty.DAMAGED);
  }

  @Test
  void manyChunksComeBackInOrderWithFewFilesOpen() throws IOException {
    ChunkStore store = fixture.open();
    for (int i = 100; i > 0; i--) {
      var _ = fill(create(store, i * 37L), 1000);
    }
    fixture.pass(5_000_000_000L);
    store.maintain();
    fixture.runAll();
    fixture.cutPower();
    ChunkStore again = fixture.open();
    assertThat(again.chunks()).hasSize(100);
    assertThat(again.chunks().get(0).handle()).isEqualTo(new ChunkHandle(37));
    for (StoredChunk chunk : again.chunks()) {
      assertThat(chunk.image().tail()).hasSize(1);
    }
  }

  @Test
  void backgroundFlushMakesNewReplicasDurable() throws IOException {
    ChunkStore store = fixture.open();
    ChunkModel model = fill(create(store, 0x51c), 200_000);
    fixture.pass(5_000_000_000L);
    store.maintain();
    fixture.runAll();
    fixture.cutPower();
    StoredChunk again = fixture.open().chunk(new ChunkHandle(0x51c)).orElseThrow();
    assertThat(model.agreesWith(again.image())).isTrue();
    assertThat(again.image().tail()).hasSize(4);
    // What was lost since the flush, if anything, nobody knows.
    assertThat(again.image().certainty()).isEqualTo(Certainty.UNCERTAIN);
  }

  @Test
  void aCorruptLengthAboveTheWatermarkIsNotTakenForATornWrite() throws IOException {
    var _ = fill(create(fixture.open(), 0x51c), 200_000);
    fixture.disk.killProcess();
    var intact = fixture.disk.image();

    for (int bit = 0; bit < 32; bit++) {
      fixture.disk.restore(intact);
      fixture.disk.flipBit("chunks/1c/51c.journal", JournalCodec.RECORDS_AT + bit / 8, bit % 8);

      assertThat(certainty(fixture.open(), new ChunkHandle(0x51c)))
          .as("bit %d", bit)
          .isEqualTo(Certainty.DAMAGED);
    }
  }

  @Test
  void aReplicaWhoseDataFileIsDeletedFailsAtTheNextFlush() throws IOException {
    ChunkStore store = fixture.open();
    StoredChunk chunk = create(store, 0x51c);
    var _ = fill(chunk, 1000);
    fixture.disk.delete("chunks/1c/51c.data");

    fixture.pass(5_000_000_000L);
    store.maintain();
    fixture.runAll();

    assertThat(fixture.events).last().isInstanceOf(ReplicaEvent.DiskFailed.class);
  }

  @Test
  void scrubbingFailsAnIdleReplicaWhoseJournalIsDeleted() throws IOException {
    ChunkStore store = fixture.open();
    var _ = fill(create(store, 0x51c), 1000);
    fixture.pass(20_000_000_000L);
    fixture.disk.delete("chunks/1c/51c.journal");

    var _ = new Scrubber(store, () -> 1 << 20, 1_000_000_000L, (_, _) -> {}).step(0);
    fixture.runAll();

    assertThat(fixture.events).last().isInstanceOf(ReplicaEvent.DiskFailed.class);
  }

  @Test
  void filesThatAStopHasClosedAreNotCorrupt() throws IOException {
    ChunkStore store = fixture.open();
    StoredChunk chunk = create(store, 0x51c);
    ChunkModel model = fill(chunk, 1000);
    store.stopClean();
    assertThatThrownBy(() -> chunk.badBlocks(0, 1))
        .isInstanceOfSatisfying(
            IOException.class,
            e ->
                assertThat(ReadFailure.of(chunk, e, Assertions::fail).code())
                    .isEqualTo(ErrorCode.UNREACHABLE));
    fixture.submit(chunk, new Append(9, model.add(MutationKind.APPEND, 1000, new byte[9]), false));
    fixture.runAll();
    assertThat(fixture.events).noneMatch(ReplicaEvent.DiskFailed.class::isInstance);
    fixture.disk.killProcess();
    assertThat(certainty(fixture.open(), chunk.handle())).isEqualTo(Certainty.CERTAIN);
  }

  @Test
  void aCleanStopKeepsOpenCopiesCertainAcrossARestartOfTheKernel() throws IOException {
    ChunkStore store = fixture.open();
    ChunkModel model = fill(create(store, 0x51c), 200_000);
    store.stopClean();
    fixture.cutPower();
    ChunkStore again = fixture.open();
    StoredChunk chunk = again.chunk(new ChunkHandle(0x51c)).orElseThrow();
    assertThat(chunk.image().certainty()).isEqualTo(Certainty.CERTAIN);
    assertThat(model.agreesWith(chunk.image())).isTrue();
    // The mark is gone with the start: the next power cut counts.
    fixture.cutPower();
    StoredChunk third = fixture.open().chunk(new ChunkHandle(0x51c)).orElseThrow();
    assertThat(third.image().certainty()).isEqualTo(Certainty.UNCERTAIN);
  }

  @Test
  void aCrashWhileCopiesAreMarkedUncertainMarksThemAtTheNextStart() throws IOException {
    ChunkStore store = fixture.open();
    for (int i = 1; i < 4; i++) {
      var _ = fill(create(store, i), 1000);
    }
    fixture.pass(5_000_000_000L);
    store.maintain();
    fixture.runAll();
    fixture.cutPower();
    fixture.disk.dieAfter(4);
    assertThatThrownBy(fixture::open).isInstanceOf(IOException.class);
    fixture.disk.killProcess();
    for (StoredChunk chunk : fixture.open().chunks()) {
      assertThat(chunk.image().certainty()).isEqualTo(Certainty.UNCERTAIN);
    }
  }

  private static final ChunkHandle FIRST = new ChunkHandle(0x51c);
  private static final ChunkHandle SECOND = new ChunkHandle(0x77);

  private Certainty certainty(ChunkStore store, ChunkHandle handle) {
    return store.chunk(handle).orElseThrow().image().certainty();
  }

  /** Two open copies; the power fails, and there is no room to note that of the first. */
  private ChunkStore powerCutWithoutRoom() throws IOException {
    ChunkStore store = fixture.open();
    var _ = fill(create(store, FIRST.value()), 1000);
    var _ = fill(create(store, SECOND.value()), 1000);
    fixture.pass(5_000_000_000L);
    store.maintain();
    fixture.runAll();
    fixture.cutPower();
    refuse(
        (operation, name) -> operation == Operation.WRITE && name.contains("51c"),
        () -> new DiskFullException("No space left on device"));
    return fixture.open();
  }

  private void refuse(BiPredicate<Operation, String> which, Supplier<? extends IOException> error) {
    fixture.disk.setHook((operation, name) -> {
      if (which.test(operation, name)) {
        throw error.get();
      }
    });
  }

  private void refuseNothing() {
    fixture.disk.setHook((operation, name) -> {});
  }

  @Test
  @Tag("F56")
  void aFullDiskKeepsOneCopyFromServiceAndNotTheServer() throws IOException {
    ChunkStore store = powerCutWithoutRoom();
    assertThat(certainty(store, FIRST)).isEqualTo(Certainty.DAMAGED);
    assertThat(certainty(store, SECOND)).isEqualTo(Certainty.UNCERTAIN);
    assertThat(store.outOfSpace()).containsExactly(store.chunk(FIRST).orElseThrow());
    assertThat(start(store).raiseIncarnation(1)).isEqualTo(2);

    refuseNothing();
    StoredChunk again = store.reopen(store.chunk(FIRST).orElseThrow());
    assertThat(again.image().certainty()).isEqualTo(Certainty.UNCERTAIN);
    assertThat(store.outOfSpace()).isEmpty();
    // Now all is settled: what comes from here on has seen no power cut.
    ChunkHandle third = new ChunkHandle(0x99);
    var _ = fill(create(store, third.value()), 1000);
    fixture.disk.killProcess();
    ChunkStore after = fixture.open();
    assertThat(certainty(after, FIRST)).isEqualTo(Certainty.UNCERTAIN);
    assertThat(certainty(after, third)).isEqualTo(Certainty.CERTAIN);
  }

  @Test
  void aPowerCutThatCouldNotBeNotedForWantOfRoomIsNotForgotten() throws IOException {
    var _ = powerCutWithoutRoom();
    fixture.disk.killProcess();
    refuseNothing();
    assertThat(certainty(fixture.open(), FIRST)).isEqualTo(Certainty.UNCERTAIN);
  }

  @Test
  void anOrderlyStopDoesNotForgetItEither() throws IOException {
    powerCutWithoutRoom().stopClean();
    fixture.disk.killProcess();
    refuseNothing();
    fixture.bootId = "another";
    assertThat(certainty(fixture.open(), FIRST)).isEqualTo(Certainty.UNCERTAIN);
  }

  @Test
  void whereNoMarkCanBeLeftTheDisksOwnFileSaysThatACopyFailed() throws IOException {
    ChunkStore before = fixture.open();
    var _ = fill(create(before, FIRST.value()), 1000);
    var _ = fill(create(before, SECOND.value()), 1000);
    fixture.disk.killProcess();
    fixture.disk.failForces("51c.data", 1);
    refuse(
        (operation, name) -> operation == Operation.OPEN && name.endsWith(".failed"),
        () -> new IOException("Permission denied"));
    ChunkStore store = fixture.open();
    assertThat(certainty(store, FIRST)).isEqualTo(Certainty.DAMAGED);
    assertThat(certainty(store, SECOND)).isEqualTo(Certainty.CERTAIN);
    String state = new String(fixture.disk.bytes("disk"), StandardCharsets.UTF_8);
    assertThat(state).startsWith("format 3\n").contains("\nfailed 51c\n");

    // The kernel has forgotten what it could not write: a force would succeed now.
    fixture.disk.killProcess();
    refuseNothing();
    ChunkStore again = fixture.open();
    assertThat(certainty(again, FIRST)).isEqualTo(Certainty.DAMAGED);
    assertThat(again.outOfSpace()).isEmpty();

    again.delete(FIRST);
    state = new String(fixture.disk.bytes("disk"), StandardCharsets.UTF_8);
    assertThat(state).startsWith("format 3\n").doesNotContain("failed");
    var _ = fill(create(again, FIRST.value()), 1000);
    fixture.disk.killProcess();
    assertThat(certainty(fixture.open(), FIRST)).isEqualTo(Certainty.CERTAIN);
  }

  @Test
  void corruptBlockAcceptsOnlyItsOriginalBytes() throws IOException {
    ChunkStore store = fixture.open();
    StoredChunk chunk = create(store, FIRST.value());
    ChunkModel model = fill(chunk, 150_000);
    byte[] content = model.contentAt(model.committed);
    fixture.disk.flipBit("chunks/1c/51c.data", 70_000, 3);
    assertThat(chunk.badBlocks(0, Long.MAX_VALUE)).containsExactly(1L);
    assertThat(chunk.blockLength(1)).isEqualTo(65_536);
    assertThat(chunk.blockLength(2)).isEqualTo(150_000 - 131_072);

    CompletableFuture<Boolean> wrong = chunk.putBack(1, ByteBuffer.wrap(content, 0, 65_536));
    CompletableFuture<Boolean> right = chunk.putBack(1, ByteBuffer.wrap(content, 65_536, 65_536));
    fixture.runAll();
    assertThat(wrong).isCompletedWithValue(false);
    assertThat(right).isCompletedWithValue(true);
    fixture.disk.flipBit(
        "chunks/1c/51c.journal", 1_600, 3); // that would be found when it is reopened

    List<Boolean> told = new ArrayList<>();
    chunk.renew(model.snapshotAt(model.committed), told::add);
    fixture.runAll();
    assertThat(told).containsExactly(true);

    StoredChunk again = store.reopen(chunk);
    assertThat(again.badBlocks(0, Long.MAX_VALUE)).isEmpty();
    assertThat(again.image().certainty()).isEqualTo(Certainty.CERTAIN);
    assertThat(model.agreesWith(again.image())).isTrue();
    assertThat(chunk.isMovedOrDeleted()).isTrue();
  }

  /** The kernel has dropped what it could not write, and may still show it: that proves nothing. */
  @Test
  void replicaWithAFailedFsyncIsNotRepaired() throws IOException {
    ChunkStore store = fixture.open();
    StoredChunk chunk = create(store, FIRST.value());
    ChunkModel model = fill(chunk, 1000);
    fixture.disk.failForces("51c", 1);
    fixture.submit(chunk, new Append(9, model.add(MutationKind.APPEND, 1000, new byte[9]), true));
    fixture.runAll();
    assertThat(chunk.queue().isFailed()).isTrue();

    List<Boolean> told = new ArrayList<>();
    chunk.renew(model.snapshotAt(model.committed), told::add);
    fixture.runAll();
    assertThat(told).containsExactly(false);
  }

  /** The flush forces the whole disk, and tells of a loss only once (simulator, seed 2482). */
  @Test
  void failedFlushAlsoFailsReplicasWrittenSinceItBegan() throws IOException {
    ChunkStore store = fixture.open();
    StoredChunk first = create(store, FIRST.value());
    ChunkModel model = fill(first, 1000);
    fixture.pass(5_000_000_000L);
    store.maintain();
    fixture.runAll();
    var _ = fill(create(store, SECOND.value()), 1000);
    fixture.pass(5_000_000_000L);

    store.maintain(); // of the first, nothing is to be flushed
    fixture.submit(first, new Append(9, model.add(MutationKind.APPEND, 1000, new byte[9]), false));
    fixture.disk.failForces("51c.data", 1);
    fixture.runAll();

    assertThat(first.queue().isFailed()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"51c.data", "51c.journal"})
  void failedFsyncOfAnEvictedFileFailsItsReplicaWithoutAFlush(String file) throws IOException {
    ChunkStore store = fixture.open();
    StoredChunk first = create(store, FIRST.value());
    var _ = fill(first, 1000);
    fixture.disk.failForces(file, 1);
    for (int handle = 1; handle <= 20; handle++) {
      var _ = fill(create(store, handle), 1000);
    }

    assertThat(store.chunks()).filteredOn(chunk -> chunk.queue().isFailed()).containsExactly(first);
    fixture.disk.killProcess();
    assertThat(certainty(fixture.open(), FIRST)).isEqualTo(Certainty.DAMAGED);
  }

  @Test
  void failedFlushAtShutdownMarksUnflushedReplicasAsFailed() throws IOException {
    ChunkStore store = fixture.open();
    var _ = fill(create(store, FIRST.value()), 1000);
    fixture.disk.failForces("51c.data", 1);
    assertThatThrownBy(store::stopClean).isInstanceOf(IOException.class);
    fixture.disk.killProcess();
    assertThat(certainty(fixture.open(), FIRST)).isEqualTo(Certainty.DAMAGED);
  }

  @Test
  @Tag("F56")
  void aDiskWithoutAByteLeftIsStartedOnWithTheSpareAndElseRefused() throws IOException {
    ChunkStore store = fixture.open();
    var _ = fill(create(store, FIRST.value()), 1000);
    WholeFile.keepSpare(fixture.disk);
    store.stopClean();
    fixture.disk.killProcess();
    fixture.disk.setTotalBytes(fixture.disk.totalBytes() - fixture.disk.freeBytes());

    ChunkStore again = fixture.open();
    assertThat(start(again).raiseIncarnation(1)).isEqualTo(2);
    assertThat(certainty(again, FIRST)).isEqualTo(Certainty.CERTAIN);
    assertThat(fixture.disk.exists("spare")).isFalse();
    WholeFile.keepSpare(fixture.disk);
    assertThat(fixture.disk.exists("spare")).isFalse(); // there is no room for it any more

    fixture.disk.killProcess();
    fixture.disk.setTotalBytes(fixture.disk.totalBytes() - fixture.disk.freeBytes());
    assertThatThrownBy(fixture::open).isInstanceOf(DiskFullException.class);
  }

  @Test
  @Tag("F54")
  void aCopyIsInstalledWithItsStateAndIsALearner() throws IOException {
    ChunkStore store = fixture.open();
    StoredChunk source = create(store, 0x51c);
    ChunkModel model = fill(source, 300_000);
    StoreFixture other = new StoreFixture(6);
    ChunkStore target = other.open();
    ChunkInstall install = target.install(spec(0x51c, Durability.REPLICATED), new ReplicaId(0x600));
    while (install.length() < source.committedLength()) {
      ReadPart part = source.read(install.length(), 100_000, Long.MAX_VALUE, ByteBuffer::allocate);
      install.write(part.offset(), part.checksums(), part.payload());
    }
    assertThat(install.checksum()).isEqualTo(source.checksum());
    var _ = install.finish(4, model.snapshotAt(model.committed), true);
    other.cutPower();
    StoredChunk copy = other.chunk(other.open(), new ChunkHandle(0x51c));
    assertThat(copy.image().learner()).isTrue();
    assertThat(copy.image().promised()).isEqualTo(4);
    assertThat(copy.image().self().replica()).isEqualTo(new ReplicaId(0x600));
    assertThat(copy.image().snapshot()).isEqualTo(model.snapshotAt(model.committed));
    assertThat(other.disk.bytes("chunks/1c/51c.data")).isEqualTo(model.contentAt(model.committed));
    assertThat(copy.badBlocks(0, 100)).isEmpty();
  }

  @Test
  void aCopyThatFailedAtItsEndCanBeBegunAgain() throws IOException {
    ChunkStore store = fixture.open();
    ByteBuffer bytes = ByteBuffer.wrap(new byte[] {1, 2, 3});
    ChunkModel model = new ChunkModel(random);
    model.add(MutationKind.APPEND, 0, bytes.array());
    for (String failing : List.of(".data", ".journal.new")) {
      ChunkInstall install =
          store.install(spec(0x51c, Durability.REPLICATED), new ReplicaId(0x600));
      install.write(0, Checksums.of(bytes, 1 << 16), bytes);
      fixture.disk.failForces(failing, 1);
      assertThatThrownBy(() -> install.finish(4, model.snapshotAt(1), true))
          .isInstanceOf(IOException.class);
      install.abandon();
      assertThat(fixture.disk.names()).containsExactly("disk");
    }
    ChunkInstall again = store.install(spec(0x51c, Durability.REPLICATED), new ReplicaId(0x601));
    again.write(0, Checksums.of(bytes, 1 << 16), bytes);
    assertThat(again.finish(4, model.snapshotAt(1), true).image().learner()).isTrue();
  }

  @Test
  void startDeletesThePartialMarkerOfAReplicaThatIsGone() throws IOException {
    var _ = fixture.open();
    fixture.disk.open("chunks/1c/51c.partial", true).close();
    fixture.disk.killProcess();

    var _ = fixture.open();

    assertThat(fixture.disk.names()).containsExactly("disk");
  }

  @Test
  @Tag("F54")
  void aHalfCopyIsNothingAfterARestart() throws IOException {
    ChunkStore store = fixture.open();
    ChunkInstall install = store.install(spec(0x51c, Durability.REPLICATED), new ReplicaId(0x600));
    ByteBuffer bytes = ByteBuffer.wrap(new byte[] {1, 2, 3});
    install.write(0, Checksums.of(bytes, 1 << 16), bytes);
    assertThatThrownBy(() -> install.write(3, Checksums.of(bytes, 1 << 16), ByteBuffer.allocate(3)))
        .isInstanceOf(LeaseFsException.class);
    fixture.disk.killProcess();
    assertThat(fixture.open().chunks()).isEmpty();
    assertThat(fixture.disk.names()).containsExactly("disk");
  }

  @Test
  void aFlippedBitIsSeenByAReadAndByTheScrubber() throws IOException {
    ChunkStore store = fixture.open();
    ChunkModel model = fill(create(store, 0x51c), 300_000);
    var _ = fill(create(store, 0x77), 10_000);
    StoredChunk chunk = store.chunk(new ChunkHandle(0x51c)).orElseThrow();
    fixture.disk.flipBit("chunks/1c/51c.data", 70_000, 2);
    assertThatThrownBy(() -> chunk.read(100_000, 10, Long.MAX_VALUE, ByteBuffer::allocate))
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT));
    ByteBuffer good = chunk.read(140_000, 100, Long.MAX_VALUE, ByteBuffer::allocate).payload();
    assertThat(good).isEqualTo(ByteBuffer.wrap(model.contentAt(model.committed), 140_000, 100));
    List<Scrubber.Finding> findings = new ArrayList<>();
    Scrubber scrubber =
        new Scrubber(store, () -> 1 << 20, 3_600_000_000_000L, (_, found) -> findings.add(found));
    assertThat(scrubber.step(0)).isEqualTo(3_600_000_000_000L); // nobody is quiet yet
    assertThat(findings).isEmpty();
    fixture.pass(11_000_000_000L);
    long waited = 0;
    long before = scrubber.rounds();
    while (scrubber.rounds() < before + 1) {
      waited += scrubber.step(waited);
    }
    assertThat(findings)
        .containsExactly(
            new Scrubber.Finding(
                new ChunkHandle(0x51c), List.of(1L), "1 blocks do not match their checksums"));
    assertThat(waited).isGreaterThanOrEqualTo(300_000L * 1000);
  }

  @Test
  void anIdleChunkWithABigJournalAsksForCompaction() throws IOException {
    ChunkStore store = fixture.open();
    StoredChunk chunk = create(store, 0x51c);
    ChunkModel model = fill(chunk, 1000);
    List<DiskAction> actions = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      actions.add(
          new Append(
              model.lastSerial() + 10,
              model.add(MutationKind.APPEND, model.length(), new byte[10]),
              false));
    }
    chunk.queue().submit(actions);
    fixture.runAll();
    fixture.events.clear();
    store.maintain();
    fixture.runAll();
    assertThat(fixture.events).isEmpty();
    fixture.pass(11_000_000_000L);
    store.maintain();
    fixture.runAll();
    assertThat(fixture.events).containsExactly(new ReplicaEvent.CompactionWanted());
  }

  private void cutJournal(long handle) throws IOException {
    ChunkNames names = new ChunkNames(new ChunkHandle(handle));
    try (DiskFile journal = fixture.disk.open(names.journal(), false)) {
      journal.truncate(100);
    }
    fixture.disk.killProcess();
  }

  @Test
  void creationInterruptedByAPowerCutLeavesNoReplica() throws IOException {
    ChunkStore store = fixture.open();
    var _ = fill(create(store, 0x51c), 1_000);
    cutJournal(0x51c);
    fixture.bootId = "another";
    ChunkStore again = fixture.open();
    assertThat(again.unreadable()).isEmpty();
    assertThat(again.chunks()).isEmpty();
    assertThat(create(again, 0x51c).committedLength()).isZero();
  }

  /** The file has its length, and zeros in it: so far was the power cut after its name. */
  @Test
  void aJournalThatAPowerCutLeftBlankIsAsIfItHadNeverBeen() throws IOException {
    var _ = fill(create(fixture.open(), 0x51c), 1000);
    fixture.disk.killProcess();
    String journal = new ChunkNames(new ChunkHandle(0x51c)).journal();
    try (DiskFile file = fixture.disk.open(journal, false)) {
      file.write(ByteBuffer.allocate((int) file.size()), 0);
      file.force();
    }
    assertThat(fixture.open().unreadable()).hasSize(1); // no power was cut: it has rotted
    fixture.cutPower();
    ChunkStore store = fixture.open();
    assertThat(store.chunks()).isEmpty();
    assertThat(store.unreadable()).isEmpty();
  }

  @Test
  void creationInterruptedByACrashLeavesNoReplica() throws IOException {
    ChunkStore store = fixture.open();
    var _ = create(store, 0x51c);
    cutJournal(0x51c);
    ChunkStore again = fixture.open();
    assertThat(again.unreadable()).isEmpty();
    assertThat(create(again, 0x51c).committedLength()).isZero();
  }

  @Test
  void aJournalThatIsCutOffThoughNoPowerWasIsDamageWhereThereIsContent() throws IOException {
    ChunkStore store = fixture.open();
    var _ = fill(create(store, 0x51c), 1_000);
    cutJournal(0x51c);
    assertThat(fixture.open().unreadable()).hasSize(1);
  }

  @Test
  void aJournalWhoseHeaderIsGoneIsKnownAsUnreadableAndNeverAsEmpty() throws IOException {
    ChunkStore store = fixture.open();
    var _ = create(store, 0x51c);
    fixture.disk.flipBit("chunks/1c/51c.journal", 20, 1);
    fixture.disk.killProcess();
    ChunkStore again = fixture.open();
    assertThat(again.chunk(new ChunkHandle(0x51c))).isEmpty();
    assertThat(again.unreadable()).hasSize(1);
    assertThatThrownBy(() -> create(again, 0x51c)).isInstanceOf(LeaseFsException.class);
    again.delete(new ChunkHandle(0x51c));
    assertThat(again.unreadable()).isEmpty();
  }

  @Test
  void aDiskOfANewerFormatIsRefusedInOneClearLine() throws IOException {
    var _ = fixture.open();
    fixture.disk.killProcess();
    ByteBuffer body = ByteBuffer.wrap("format 4\nnews of it\n".getBytes(StandardCharsets.UTF_8));
    String crc = "crc " + Integer.toHexString(Crc32c.of(body.duplicate())) + "\n";
    try (DiskFile file = fixture.disk.open("disk", false)) {
      file.truncate(0);
      file.write(body.duplicate(), 0);
      file.write(ByteBuffer.wrap(crc.getBytes(StandardCharsets.UTF_8)), body.remaining());
    }
    assertThatThrownBy(fixture::open)
        .isInstanceOf(LeaseFsException.class)
        .hasMessage("the disk's format 4 is newer than this server, which reads 3");
  }

  @Test
  void corruptDiskFormatNumberIsNotMistakenForANewerFormat() throws IOException {
    var _ = fixture.open();
    fixture.disk.killProcess();
    try (DiskFile file = fixture.disk.open("disk", false)) {
      file.write(ByteBuffer.wrap("format 7".getBytes(StandardCharsets.UTF_8)), 0);
    }
    assertThatThrownBy(fixture::open)
        .isInstanceOf(LeaseFsException.class)
        .hasMessage("the file 'disk' in the data directory is corrupt");
  }

  @Test
  void aDiskThatLostItsOwnFileIsNotTakenForAFreshOne() throws IOException {
    ChunkStore store = fixture.open();
    var _ = create(store, 0x51c);
    fixture.disk.killProcess();
    fixture.disk.delete("disk");
    assertThatThrownBy(fixture::open).hasMessageContaining("no file 'disk'");
  }

  @Test
  void appendAfterAnUncommittedTruncationLeavesTheCommittedBytes() throws IOException {
    StoredChunk chunk = create(fixture.open(), 0x51c);
    ChunkModel model = fill(chunk, 1_000);
    ByteBuffer committed = ByteBuffer.wrap(model.contentAt(model.committed));

    fixture.submit(
        chunk,
        new Append(3, model.add(MutationKind.TRUNCATE, 100, new byte[0]), false),
        new Append(4, model.add(MutationKind.APPEND, 100, new byte[200]), false));
    fixture.runAll();

    assertThatCode(() ->
            assertThat(chunk.read(0, 1_000, Long.MAX_VALUE, ByteBuffer::allocate).payload())
                .isEqualTo(committed))
        .doesNotThrowAnyException();
  }

  @Test
  void readsAskedAtAnyOffsetAreTheModelsBytesWithPieceChecksums() throws IOException {
    ChunkStore store = fixture.open();
    StoredChunk chunk = create(store, 0x51c);
    ChunkModel model = fill(chunk, 400_001);
    byte[] content = model.contentAt(model.committed);
    for (int i = 0; i < 300; i++) {
      int offset = random.nextInt(content.length + 10);
      int wanted = 1 + random.nextInt(250_000);
      long limit = random.nextInt(3) == 0 ? random.nextInt(content.length) : Long.MAX_VALUE;
      ReadPart part = chunk.read(offset, wanted, limit, ByteBuffer::allocate);
      int end = (int) Math.min(Math.min(limit, content.length), (long) offset + wanted);
      ByteBuffer expected =
          ByteBuffer.wrap(content, Math.min(offset, content.length), Math.max(0, end - offset));
      assertThat(part.payload()).isEqualTo(expected);
      assertThat(part.checksums()).isEqualTo(Checksums.of(expected, 1 << 16));
    }
  }
}
