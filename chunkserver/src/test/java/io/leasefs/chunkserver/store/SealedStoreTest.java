package io.leasefs.chunkserver.store;

import static io.leasefs.chunkserver.store.Samples.assertHolds;
import static io.leasefs.chunkserver.store.Samples.chunk;
import static io.leasefs.chunkserver.store.Samples.chunks;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.chunkserver.replica.ReplicaAction;
import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SealedStoreTest {
  private static final String PACK = "packs/00000001.pack";
  private static final String INDEX = "packs/00000001.index";
  private static final ChunkHandle FIRST = new ChunkHandle(1);

  private StoreFixture fixture = new StoreFixture(1);
  private ChunkStore store = fixture.open();

  SealedStoreTest() throws IOException {}

  private interface Step {
    void run() throws IOException;
  }

  private <T> T await(CompletableFuture<T> future) throws IOException {
    fixture.runAll();
    if (future.isCompletedExceptionally()) {
      throw new IOException(future.exceptionNow());
    }
    return future.resultNow();
  }

  private void put(List<WholeChunk> batch, boolean force) throws IOException {
    assertThat(await(store.storeWhole(batch, force))).hasSameSizeAs(batch);
  }

  private void maintain() {
    for (int i = 0; i < 2; i++) {
      store.maintain();
      fixture.runAll();
    }
  }

  private void restart(boolean powerCut) throws IOException {
    if (powerCut) {
      fixture.cutPower();
    } else {
      fixture.disk.killProcess();
    }
    store = fixture.open();
  }

  private void retire(StoredChunk chunk) throws IOException {
    store.retire(chunk, await(store.pack(chunk, chunk.image())));
  }

  private void delete(List<WholeChunk> chunks) throws IOException {
    for (WholeChunk chunk : chunks) {
      store.delete(chunk.spec().handle());
    }
  }

  private SealedReplica first() {
    return requireNonNull(store.sealed(FIRST));
  }

  private List<String> recordOperations() {
    List<String> operations = new ArrayList<>();
    fixture.disk.setHook((operation, name) -> operations.add(operation + " " + name));
    return operations;
  }

  /**
   * Crashes at each disk operation of the work, and checks after the restart and after a power cut.
   */
  private void crashEverywhere(Step prepare, Step work, Step check) throws IOException {
    boolean crashed = true;
    for (int run = 0; crashed; run++) {
      fixture = new StoreFixture(run);
      store = fixture.open();
      prepare.run();
      fixture.disk.dieAfter(run / 6);
      try {
        work.run();
      } catch (IOException e) {
        assertThat(fixture.disk.isDead()).as(e.toString()).isTrue();
      }
      crashed = fixture.disk.isDead();
      restart(run % 6 != 0);
      check.run();
      maintain();
      restart(true);
      check.run();
    }
  }

  @Test
  void onlyLargeOrSyncedBatchesNeedADiskThread() throws IOException {
    fixture.blockingTasks = 0;
    put(chunks(1, 2, 4096), false);
    assertThat(fixture.blockingTasks).isZero();
    put(chunks(3, 4, 4096), true);
    assertThat(fixture.blockingTasks).isEqualTo(1);
    put(chunks(5, 40, 4096), false);
    assertThat(fixture.blockingTasks).isEqualTo(2);
    assertHolds(store, chunks(1, 40, 4096));
  }

  @Test
  void concurrentBatchesShareOneWriteAndOneFsync() throws IOException {
    List<String> operations = recordOperations();
    var _ = store.storeWhole(chunks(1, 50, 100), true);
    put(chunks(51, 100, 100), true);

    assertThat(operations).containsOnlyOnce("WRITE " + PACK, "FORCE " + PACK);
    restart(true);
    assertHolds(store, chunks(1, 100, 100));
  }

  @Test
  void startUpReadsOnlyTheIndexAndASmallChunkTakesOneRead() throws IOException {
    put(chunks(1, 3_000, 10), false);
    retire(Samples.install(store, chunk(5_000, 300_000), 1));
    maintain();
    List<String> operations = recordOperations();

    restart(false);
    assertHolds(store, chunks(1, 1, 10));

    assertThat(operations)
        .filteredOn(one -> one.startsWith("READ"))
        .containsExactly("READ disk", "READ " + INDEX, "READ " + INDEX, "READ " + PACK);
    assertThat(store.count()).isEqualTo(3_001);
  }

  @Test
  void aBatchThatIsInterruptedLeavesWholeReplicasOrNone() throws IOException {
    List<WholeChunk> late = chunks(4, 9, 1_500);
    crashEverywhere(
        () -> put(chunks(1, 3, 700), true),
        () -> {
          put(late, false);
          maintain();
        },
        () -> {
          assertHolds(store, chunks(1, 3, 700));
          assertHolds(
              store, late.stream().filter(one -> store.contains(one.spec().handle())).toList());
        });
  }

  @Test
  @Tag("slow")
  void packingAndReopeningSurviveACrashAtEveryStep() throws IOException {
    for (int length : new int[] {0, 70_000, 270_000}) {
      WholeChunk whole = chunk(1, length);
      AtomicLong promised = new AtomicLong();
      crashEverywhere(
          () -> promised.set(Samples.install(store, whole, 4).image().promised()),
          () -> {
            retire(store.chunk(FIRST).orElseThrow());
            StoredChunk reopened = store.activate(first());
            reopened.queue().tell(fixture.events::add);
            fixture.submit(reopened, new ReplicaAction.StorePromise(1, 5));
            fixture.runAll();
            promised.addAndGet(fixture.doneThrough());
          },
          () -> {
            assertHolds(store, List.of(whole));
            ReplicaImage image =
                store.chunks().isEmpty() ? first().image() : store.chunks().getFirst().image();
            assertThat(image.snapshot()).isEqualTo(whole.snapshot());
            assertThat(image.promised()).isGreaterThanOrEqualTo(promised.get());
            assertThat(store.count()).isEqualTo(1);
          });
    }
  }

  @Test
  void aLargeChunkThatArrivesWholeIsDurableOnceStoredAndElseWholeOrAbsent() throws IOException {
    List<WholeChunk> batch = List.of(chunk(1, ChunkStore.MAX_PACKED_BYTES + 1), chunk(2, 100));
    List<WholeChunk> stored = new ArrayList<>();
    crashEverywhere(
        stored::clear,
        () -> {
          put(batch, false);
          stored.addAll(batch);
          assertThat(first().isPacked()).isFalse();
          assertThat(fixture.disk.isDead() || !fixture.disk.exists("chunks/01/1.copy.new"))
              .isTrue();
        },
        () -> {
          assertHolds(store, stored);
          assertHolds(
              store, batch.stream().filter(one -> store.contains(one.spec().handle())).toList());
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {".data", ".pack"})
  void aLargeChunkThatCannotBeSyncedLeavesNoFile(String failing) {
    fixture.disk.failForces(failing, 1);
    assertThatThrownBy(() -> put(List.of(chunk(1, 300_000)), true)).isInstanceOf(IOException.class);
    assertThat(store.contains(FIRST)).isFalse();
    assertThat(fixture.disk.names()).noneMatch(name -> name.startsWith("chunks/01/"));
  }

  @Test
  void packRecordIsForcedBeforeTheReplicasFilesMayGo() throws IOException {
    StoredChunk chunk = Samples.install(store, chunk(1, 100), 4);
    List<String> operations = recordOperations();

    await(store.pack(chunk, chunk.image()));

    assertThat(operations)
        .filteredOn(line -> line.contains("packs/"))
        .last()
        .asString()
        .startsWith("FORCE ");
  }

  @Test
  void copyThatIsFoundAfterAKillSurvivesAPowerCut() throws IOException {
    WholeChunk whole = chunk(1, 100);
    boolean killed = true;
    for (int run = 0; killed; run++) {
      fixture = new StoreFixture(run);
      store = fixture.open();
      fixture.disk.dieAfter(run / 6);
      try {
        var _ = Samples.install(store, whole, 1);
      } catch (IOException e) {
        assertThat(fixture.disk.isDead()).as(e.toString()).isTrue();
      }
      killed = fixture.disk.isDead();
      restart(false);
      List<WholeChunk> found = store.contains(FIRST) ? List.of(whole) : List.of();
      restart(true);
      assertHolds(store, found);
    }
  }

  @Test
  void compactionSurvivesACrashAtEveryStepAndRevivesNothing() throws IOException {
    crashEverywhere(
        () -> {
          put(chunks(1, 20, 900), true);
          restart(false);
          delete(chunks(1, 2, 900));
          maintain();
        },
        () -> {
          delete(chunks(3, 15, 900));
          maintain();
        },
        () -> {
          assertHolds(store, chunks(16, 20, 900));
          assertThat(store.contains(FIRST)).isFalse();
        });
    assertThat(fixture.disk.exists(PACK)).isFalse();
  }

  @Test
  void originsOfAnyLengthSurviveRetirementCompactionAndRestarts() throws IOException {
    List<ChunkSpec> specs = new ArrayList<>();
    for (int length : new int[] {1, 28, 29, ChunkOrigin.MAX_BYTES}) {
      byte[] origin = new byte[length];
      Arrays.fill(origin, (byte) 7);
      WholeChunk plain = chunk(100 + length, 900);
      specs.add(plain.spec().withOrigin(ChunkOrigin.of(origin)));
      retire(
          Samples.install(
              store,
              WholeChunk.created(
                  specs.getLast(),
                  new ChunkSeal(1, 900, Crc32c.of(plain.content())),
                  plain.content()),
              1));
    }
    put(chunks(1, 20, 900), true);
    restart(false);
    delete(chunks(1, 20, 900));
    maintain();
    restart(true);

    assertThat(fixture.disk.exists(PACK)).isFalse();
    assertThat(specs)
        .allMatch(spec -> requireNonNull(store.sealed(spec.handle())).report().spec().equals(spec));
  }

  @Test
  void spaceIsReclaimedAndAReaderFollowsEveryMove() throws IOException {
    long free = fixture.disk.freeBytes();
    StoredChunk open = Samples.install(store, chunk(1, 100_000), 1);
    ReplicaContent reader = store.follow(open);
    retire(open);
    assertThat(Samples.read(reader)).isEqualTo(chunk(1, 100_000).content());

    put(chunks(2, 20, 100_000), false);
    delete(chunks(2, 20, 100_000));
    maintain();
    long reserve = fixture.disk.length("reserve");
    assertThat(free - fixture.disk.freeBytes() - reserve).isBetween(100_000L, 101_000L);
    assertThat(reader.read(70_000, 9, Long.MAX_VALUE, ByteBuffer::allocate).payload())
        .isEqualTo(chunk(1, 100_000).content().slice(70_000, 9));

    var _ = store.activate(first());
    maintain();
    assertThat(fixture.disk.list("packs")).isEmpty();
    assertThat(Samples.read(reader)).isEqualTo(chunk(1, 100_000).content());
  }

  @Test
  void filesOfADeletedReplicaDoNotReplaceItsPackedSuccessor() throws IOException {
    List<WholeChunk> successor = List.of(Samples.asReplica(chunk(1, 50), 9));
    crashEverywhere(
        () -> {
          store.delete(Samples.install(store, chunk(1, 20), 1).handle());
          put(successor, true);
        },
        this::maintain,
        () -> assertHolds(store, successor));
  }

  @Test
  void aCorruptOrMissingIndexIsRebuiltFromThePack() throws IOException {
    put(chunks(1, 5, 100), false);
    maintain();
    byte[] index = fixture.disk.bytes(INDEX);

    fixture.disk.flipBit(INDEX, 300, 1);
    restart(false);
    assertThat(fixture.disk.bytes(INDEX)).isEqualTo(index);

    fixture.disk.delete(INDEX);
    restart(false);
    assertThat(fixture.disk.bytes(INDEX)).isEqualTo(index);
    assertHolds(store, chunks(1, 5, 100));
  }

  @Test
  void recordsAreWrittenAgainAfterAFailedFsync() throws IOException {
    put(chunks(1, 5, 3_000), false);
    fixture.disk.failForces(PACK, 1);
    assertThatThrownBy(() -> put(chunks(6, 6, 10), true)).hasMessageContaining("Input/output");
    assertThatThrownBy(first()::force).isInstanceOf(IOException.class);

    maintain();
    restart(true);

    assertHolds(store, chunks(1, 5, 3_000));
    assertThat(store.count()).isEqualTo(5);
  }

  @Test
  void recordsFoundAfterAFailedFsyncAndARestartSurviveAPowerCut() throws IOException {
    put(chunks(1, 5, 3_000), false);
    fixture.disk.failForces(PACK, 1);
    assertThatThrownBy(first()::force).isInstanceOf(IOException.class);

    restart(false);
    restart(true);

    assertHolds(store, chunks(1, 5, 3_000));
  }

  @Test
  void aFullDiskRefusesWritesButFreesSpaceOnDeletion() throws IOException {
    put(chunks(1, 5, 3_000), false);
    fixture.disk.setTotalBytes(fixture.disk.totalBytes() - fixture.disk.freeBytes());
    for (int i = 0; i < 20; i++) {
      assertThatThrownBy(() -> put(chunks(6, 7, 3_000), false))
          .hasCauseInstanceOf(DiskFullException.class);
    }
    maintain();
    assertHolds(store, chunks(1, 5, 3_000));

    delete(chunks(1, 5, 3_000));
    maintain();
    put(chunks(6, 7, 3_000), true);

    assertThat(fixture.disk.list("packs")).hasSize(2);
  }

  @Test
  void aDiskOnWhichEveryPackFailsIsTakenOutOfService() {
    fixture.disk.failForces(".pack", 100);
    for (int i = 0; i < 16; i++) {
      assertThat(store.health().failure()).isEmpty();
      assertThatThrownBy(() -> put(chunks(1, 1, 10), true)).isInstanceOf(IOException.class);
    }
    assertThat(store.report(0).totalBytes()).isZero();
  }

  @Test
  void theScrubberFindsCorruptStateAndContentInBothLayouts() throws IOException {
    put(chunks(1, 3, 100), true);
    fixture.disk.flipBit(PACK, 140, 0);
    fixture.disk.flipBit(PACK, fixture.disk.length(PACK) - 1, 0);
    retire(Samples.install(store, chunk(4, 300_000), 1));
    fixture.disk.flipBit("chunks/04/4.data", 140_000, 0);
    List<String> found = new ArrayList<>();
    Scrubber scrubber =
        new Scrubber(
            store, () -> 1 << 20, 1, (_, one) -> found.add(one.chunk() + " " + one.blocks()));

    while (scrubber.rounds() == 0) {
      var _ = scrubber.step(0);
    }

    assertThat(found).containsExactly("0x1 []", "0x3 [0]", "0x4 [2]");
  }

  /** Release 0.5 could store this if a chunk was overwritten while it was being copied. */
  @Test
  void contentThatDoesNotMatchItsSealIsCorruptInBothLayouts() throws IOException {
    put(List.of(withSealOfOtherContent(chunk(1, 70_000))), true);
    retire(Samples.install(store, withSealOfOtherContent(chunk(2, 300_000)), 1));
    List<Long> found = new ArrayList<>();
    Scrubber scrubber =
        new Scrubber(store, () -> 1 << 20, 1, (_, one) -> found.add(one.chunk().value()));

    while (scrubber.rounds() == 0) {
      var _ = scrubber.step(0);
    }

    assertThat(found).containsExactly(1L, 2L);
    for (long handle : found) {
      SealedReplica replica = requireNonNull(store.sealed(new ChunkHandle(handle)));
      assertThatThrownBy(() -> replica.read(0, 10, Long.MAX_VALUE, ByteBuffer::allocate))
          .hasMessageContaining("is corrupt on this server");
      assertThatThrownBy(() -> store.activate(replica)).hasMessageContaining("its seal");
    }
  }

  private static WholeChunk withSealOfOtherContent(WholeChunk chunk) {
    ByteBuffer content = chunk.content();
    ChunkSeal other = new ChunkSeal(1, content.remaining(), Crc32c.of(content) + 1);
    return WholeChunk.created(chunk.spec(), other, content);
  }

  @Test
  void aMissingDataFileIsNoticedAtStartUp() throws IOException {
    retire(Samples.install(store, chunk(1, 300_000), 1));
    fixture.disk.delete("chunks/01/1.data");
    restart(false);
    assertThat(store.isUnreadable(FIRST)).isTrue();

    store.delete(FIRST);
    assertThat(store.count()).isZero();
  }

  @Test
  void dataFilesAreQuarantinedUntilTheirPacksReturn() throws IOException {
    for (List<String> lost : List.of(List.of(PACK, INDEX), List.of(PACK))) {
      fixture = new StoreFixture(1);
      store = fixture.open();
      retire(Samples.install(store, chunk(1, 300_000), 1));
      maintain();
      for (String name : lost) {
        fixture.disk.rename(name, name + ".away");
      }
      restart(false);
      restart(false);
      assertThat(store.contains(FIRST)).isFalse();
      assertThat(fixture.disk.names()).contains("chunks/01/1.orphan");
      // A copy that fails must not take the quarantined file with it.
      store.install(chunk(1, 300_000).spec(), new ReplicaId(9)).abandon();

      for (String name : lost) {
        fixture.disk.rename(name + ".away", name);
      }
      restart(false);

      assertHolds(store, List.of(chunk(1, 300_000)));
      assertThat(fixture.disk.names()).doesNotContain("chunks/01/1.orphan");
    }
  }

  @Test
  void scrubbingContinuesAfterARestart() throws IOException {
    put(chunks(1, 200, 100), true);
    List<Boolean> completed = new ArrayList<>();
    for (int start = 0; start < 6; start++) {
      restart(false);
      Scrubber scrubber = new Scrubber(store, () -> 1 << 20, 1, (_, _) -> {});
      var _ = scrubber.step(0); // 64 replicas
      completed.add(scrubber.hasCompleted());
    }
    assertThat(completed).containsExactly(false, false, false, false, true, true);
  }

  @Test
  void theScrubRateFollowsFromThePeriod() {
    long period = TimeUnit.DAYS.toNanos(14);
    assertThat(Scrubber.rateFor(20_000_000_000_000L, 0, period)).isEqualTo(16_534_392);
    assertThat(Scrubber.rateFor(1 << 30, 16, period)).isEqualTo(4 << 20);
  }

  @Test
  void theScrubPositionIsSavedRarelyAndAtACleanStop() throws IOException {
    put(chunks(1, 200, 100), true);
    List<String> operations = recordOperations();
    Scrubber scrubber = new Scrubber(store, () -> 1 << 20, 1, (_, _) -> {});
    for (int step = 0; step < 3; step++) {
      var _ = scrubber.step(TimeUnit.SECONDS.toNanos(10L * step)); // 64 replicas
    }
    assertThat(operations).containsOnlyOnce("WRITE scrub");

    store.stopClean();
    restart(true);

    assertThat(store.scrubRecord().load()).isEqualTo(new ChunkHandle(192));
  }

  @Test
  void compactionReportsABadSectorAndMovesTheOtherRecords() throws IOException {
    put(chunks(1, 40, 60_000), true);
    maintain();
    List<ChunkHandle> reported = new ArrayList<>();
    store.onBadSector((replica, _) -> reported.add(replica.handle()));
    fixture.disk.breakSector(PACK, 30_000);

    delete(chunks(4, 40, 60_000));
    maintain();

    assertThat(reported).containsExactly(FIRST);
    var _ = store.activate(first()); // as block repair does
    maintain();
    assertThat(fixture.disk.exists(PACK)).isFalse();
    assertHolds(store, chunks(2, 3, 60_000));
  }
}
