package io.leasefs.chunkserver.store;

import static io.leasefs.chunkserver.store.Samples.assertHolds;
import static io.leasefs.chunkserver.store.Samples.chunk;
import static io.leasefs.chunkserver.store.Samples.chunks;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasefs.chunkserver.session.ServerRecord;
import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.DiskProgress;
import io.leasefs.chunkserver.store.directory.Incarnation;
import io.leasefs.chunkserver.store.directory.WholeFile;
import io.leasefs.chunkserver.volume.DiskAdministration;
import io.leasefs.chunkserver.volume.KnownDisks;
import io.leasefs.chunkserver.volume.VolumeHost;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SeveralVolumesTest {
  private static final ChunkHandle OPEN = new ChunkHandle(1);
  private static final ChunkHandle MOVED = new ChunkHandle(2);

  private final Random random = new Random(3);
  private final StoreFixture first = new StoreFixture(1);
  private final StoreFixture second = new StoreFixture(2);

  private VolumeSet start(StoreFixture... disks) throws IOException {
    List<ChunkStore> stores = new ArrayList<>();
    for (StoreFixture disk : disks) {
      disk.disk.killProcess();
      stores.add(disk.open());
    }
    return FixedVolumes.of(stores, random::nextLong);
  }

  private VolumeSet register(StoreFixture... disks) throws IOException {
    VolumeSet volumes = start(disks);
    volumes.confirmIncarnation();
    return volumes;
  }

  @Test
  void anyVolumeAloneContinuesTheLineage() throws IOException {
    var _ = register(first);
    Incarnation registered = register(first, second).all().getFirst().incarnation();
    first.disk.wipe();

    VolumeSet volumes = start(first, second);

    assertThat(volumes.lineage().confirmed()).isEqualTo(registered.number());
    assertThat(volumes.raiseIncarnation(1)).isGreaterThan(registered.number());
  }

  @Test
  void aReturningVolumeKeepsOnlySealedReplicasThatWereNotReplaced() throws IOException {
    ChunkStore away = register(first, second).all().getLast();
    var _ = away.create(chunk(1, 0).spec(), new ReplicaId(1), Certainty.CERTAIN);
    var _ = away.storeWhole(chunks(2, 3, 10), true);
    second.runAll();
    WholeChunk replacement = Samples.asReplica(chunk(3, 10), 9);
    var _ = Samples.install(register(first).all().getFirst(), replacement, 1);

    VolumeSet volumes = start(first, second);

    ChunkStore back = volumes.all().getLast();
    assertThat(back.chunk(OPEN).orElseThrow().image().certainty()).isEqualTo(Certainty.DAMAGED);
    assertHolds(back, chunks(2, 2, 10));
    assertThat(back.contains(new ChunkHandle(3))).isFalse();
    assertHolds(volumes.all().getFirst(), List.of(replacement));
  }

  @Test
  void aVolumeThatMissedOnlyTheConfirmationIsUpToDate() throws IOException {
    VolumeSet volumes = start(first, second);
    var _ = volumes.all().getLast().create(chunk(1, 0).spec(), new ReplicaId(1), Certainty.CERTAIN);
    second.disk.dieAfter(0);
    volumes.confirmIncarnation();
    assertThat(volumes.all())
        .extracting(one -> one.health().failure().isPresent())
        .containsExactly(false, true);

    ChunkStore back = start(first, second).all().getLast();

    assertThat(back.chunk(OPEN).orElseThrow().image().certainty()).isEqualTo(Certainty.CERTAIN);
  }

  @Test
  void aVolumeThatReturnsWhileRunningYieldsOnlyToFinishedCopies() throws IOException {
    VolumeSet volumes = register(first, second);
    ChunkStore other = volumes.all().getFirst();
    ChunkStore away = volumes.all().getLast();
    var _ = away.storeWhole(chunks(1, 3, 10), true);
    second.runAll();
    away.health().fail("it hangs");
    var _ = other.install(chunk(2, 10).spec(), new ReplicaId(8));
    var _ = Samples.install(other, Samples.asReplica(chunk(3, 10), 9), 1);

    assertThat(volumes.beginReturn(away)).isTrue();

    assertThat(volumes.removeReplaced(away, _ -> null)).containsExactly(new ChunkHandle(2));
    assertThatThrownBy(() -> volumes.requireAbsent(new ChunkHandle(1)))
        .hasMessageContaining("already exists");
    away.health().restore();
    assertHolds(away, chunks(1, 2, 10));
    assertThat(away.contains(new ChunkHandle(3))).isFalse();
  }

  @Test
  void aVolumeThatMissedTheMarksOfAnOldImageNeedsARestart() throws IOException {
    VolumeSet volumes = register(first, second);
    ChunkStore away = volumes.all().getLast();
    away.health().fail("it hangs");
    volumes.markOpenReplicasFailed();

    assertThatThrownBy(away.health()::restore).hasMessageContaining("restart the server");
    assertThat(volumes.needsRestart()).isFalse();
    volumes.all().getFirst().health().fail("it hangs");
    assertThat(volumes.needsRestart()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"partial", "corrupt", "out of service"})
  void anIntactReplicaDoesNotYieldToAnUnusableCopy(String fault) throws IOException {
    WholeChunk chunk = chunk(MOVED.value(), 100);
    VolumeSet volumes = withSealed(chunk);
    ChunkStore away = volumes.all().getFirst();
    ChunkStore other = volumes.all().getLast();
    away.health().fail("it hangs");
    if (fault.equals("partial")) {
      ChunkInstall install = other.install(chunk.spec(), new ReplicaId(9));
      install.skipBlock(100, Crc32c.of(chunk.content()));
      var _ = install.finish(1, chunk.snapshot(), false);
    } else {
      var _ = Samples.install(other, Samples.asReplica(chunk, 9), 1);
      if (fault.equals("corrupt")) {
        second.disk.flipBit(new ChunkNames(MOVED).data(), 50, 0);
      } else {
        other.health().fail("it hangs");
      }
    }

    assertThat(volumes.removeReplaced(away, _ -> null)).containsExactly(MOVED);

    away.health().restore();
    assertHolds(away, List.of(chunk));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void atStartAnIntactReplicaDoesNotYieldToACorruptCopy(int intact) throws IOException {
    WholeChunk chunk = chunk(MOVED.value(), 100);
    List<ChunkStore> before = register(first, second).all();
    var _ = Samples.install(before.get(intact), chunk, 1);
    var _ = Samples.install(before.get(1 - intact), Samples.asReplica(chunk, 9), 1);
    List.of(first, second).get(1 - intact).disk.flipBit(new ChunkNames(MOVED).data(), 50, 0);

    VolumeSet after = start(first, second);

    assertThat(after.replicaCount()).isEqualTo(1);
    assertHolds(after.all().get(intact), List.of(chunk));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void atStartTheNewerVersionStaysWhateverItsId(int newer) throws IOException {
    WholeChunk longer = chunk(MOVED.value(), 20);
    var state = WholeChunk.snapshot(3, 2, new ChunkSeal(3, 20, Crc32c.of(longer.content())));
    var written = new WholeChunk(longer.spec(), longer.replica(), 2, state, longer.content());
    List<ChunkStore> before = register(first, second).all();
    var _ = Samples.install(before.get(newer), written, 2);
    var _ =
        Samples.install(before.get(1 - newer), Samples.asReplica(chunk(MOVED.value(), 10), 9), 1);

    VolumeSet after = start(first, second);

    assertThat(after.replicaCount()).isEqualTo(1);
    assertHolds(after.all().get(newer), List.of(written));
  }

  /** The seal has serial 1, the reopening 2, and the first write 3. */
  @ParameterizedTest
  @CsvSource({"2,1,false,false", "3,1,false,true", "3,1,true,false", "3,3,true,true"})
  void aReopenedReplicaIsNewerOnlyByWritesThatMayCount(
      long last, long committed, boolean failed, boolean newer) throws IOException {
    WholeChunk chunk = chunk(MOVED.value(), 100);
    List<ChunkStore> stores = withSealed(chunk).all();
    ChunkStore away = stores.getLast();
    StoredChunk reopened = Samples.install(away, Samples.asReplica(chunk, 9), 2);
    if (failed) {
      reopened.queue().flushFailed(new IOException("Input/output error"));
      second.runAll();
    }
    away.health().fail("it hangs");
    Optional<ChunkSeal> seal =
        committed == 1 ? chunk.snapshot().seal().orElseThrow().seal() : Optional.empty();
    var live =
        new ReplicaReport(
            chunk.spec(),
            reopened.replica(),
            away.diskId(),
            ReplicaState.DAMAGED,
            2,
            2,
            last,
            committed,
            100,
            seal,
            false,
            true);

    assertThat(VolumeSet.hasBetter(away, stores.getFirst(), MOVED, _ -> live)).isEqualTo(newer);
  }

  @Test
  void ofEqualReplicasTheOneInServiceStays() throws IOException {
    WholeChunk chunk = chunk(MOVED.value(), 100);
    VolumeSet volumes = withSealed(chunk);
    ChunkStore away = volumes.all().getLast();
    var _ = Samples.install(away, Samples.asReplica(chunk, 9), 1);
    away.health().fail("it hangs");

    assertThat(volumes.removeReplaced(away, _ -> null)).isEmpty();

    assertThat(away.contains(MOVED)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"false,false,CERTAIN", "true,false,DAMAGED", "false,true,DAMAGED"})
  void aVolumeThatOpensLateKeepsItsOpenReplicasUnlessItMayBeAnOldImage(
      boolean missedAProcess, boolean restored, Certainty expected) throws IOException {
    ChunkStore slow = register(first, second).all().getLast();
    var _ = slow.create(chunk(1, 0).spec(), new ReplicaId(1), Certainty.CERTAIN);
    if (missedAProcess) {
      var _ = register(first);
    }
    first.disk.killProcess();
    second.disk.killProcess();
    KnownDisks known = new KnownDisks(List.of(), List.of("/slow")).opened("/slow", slow.diskId());
    LateHost host = new LateHost();
    VolumeSet volumes =
        new VolumeSet(List.of(first.open()), known, host, random::nextLong, (_, _, _, _, _) -> {});
    if (restored) {
      volumes.markOpenReplicasFailed();
    }
    volumes.confirmIncarnation();
    var administration =
        new DiskAdministration(
            volumes, ServerRecord.open(first.disk), Runnable::run, Runnable::run, host);

    assertThat(administration.openLate(slow.diskId())).isCompleted();

    assertThat(volumes.get(slow.diskId()).chunk(OPEN).orElseThrow().image().certainty())
        .isEqualTo(expected);
  }

  /** Registers a server that knows both disks, and has opened only the given ones. */
  private VolumeSet registerKnowing(DiskId other, StoreFixture... disks) throws IOException {
    second.disk.killProcess();
    List<ChunkStore> stores = new ArrayList<>();
    for (StoreFixture disk : disks) {
      disk.disk.killProcess();
      stores.add(disk.open());
    }
    KnownDisks known = new KnownDisks(List.of(), List.of("/other")).opened("/other", other);
    var volumes =
        new VolumeSet(stores, known, new LateHost(), random::nextLong, (_, _, _, _, _) -> {});
    volumes.confirmIncarnation();
    return volumes;
  }

  private DiskAdministration administrationOf(VolumeSet volumes) throws IOException {
    return new DiskAdministration(
        volumes, ServerRecord.open(first.disk), Runnable::run, Runnable::run, new LateHost());
  }

  private static DiskId withOpenReplica(VolumeSet volumes) throws IOException {
    ChunkStore last = volumes.all().getLast();
    var _ = last.create(chunk(1, 0).spec(), new ReplicaId(1), Certainty.CERTAIN);
    return last.diskId();
  }

  private static Certainty certaintyOn(VolumeSet volumes, DiskId disk) throws IOException {
    return volumes.get(disk).chunk(OPEN).orElseThrow().image().certainty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aVolumeKeepsItsOpenReplicasThroughRestartsWithoutIt(boolean late) throws IOException {
    DiskId away = withOpenReplica(register(first, second));
    var _ = registerKnowing(away, first);
    var _ = registerKnowing(away, first);

    VolumeSet volumes = late ? registerKnowing(away, first) : start(first, second);
    if (late) {
      assertThat(administrationOf(volumes).openLate(away)).isCompleted();
    }

    assertThat(certaintyOn(volumes, away)).isEqualTo(Certainty.CERTAIN);
  }

  @Test
  void aVolumeThatFailedBeforeARegistrationKeepsItsOpenReplicasAtTheNextStart() throws IOException {
    VolumeSet volumes = register(first, second);
    DiskId away = withOpenReplica(volumes);
    volumes.get(away).health().fail("it hangs");
    var _ = volumes.raiseIncarnation(1);
    volumes.confirmIncarnation();

    assertThat(certaintyOn(start(first, second), away)).isEqualTo(Certainty.CERTAIN);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "older than the absence",
        "returned at start",
        "returned late",
        "returned under a release without the list",
        "server restored",
        "list corrupt"
      })
  void anImageOfAnAbsentVolumeLosesItsOpenReplicas(String history) throws IOException {
    DiskId away = withOpenReplica(register(first, second));
    var image = second.disk.image();
    if (history.equals("older than the absence")) {
      var _ = register(first, second);
    }
    VolumeSet without = registerKnowing(away, first);
    switch (history) {
      case "returned at start" -> assertThat(start(first, second).working()).hasSize(2);
      case "returned late" -> assertThat(administrationOf(without).openLate(away)).isCompleted();
      case "returned under a release without the list" -> {
        byte[] list = first.disk.bytes("absent");
        var _ = register(first, second);
        WholeFile.replace(first.disk, "absent", ByteBuffer.wrap(list));
      }
      case "server restored" -> without.markOpenReplicasFailed();
      case "list corrupt" -> WholeFile.replace(first.disk, "absent", ByteBuffer.allocate(60));
      default -> {}
    }
    second.disk.killProcess();
    second.disk.restore(image);

    assertThat(certaintyOn(start(first, second), away)).isEqualTo(Certainty.DAMAGED);
  }

  private final class LateHost implements VolumeHost, DiskAdministration.Listener {
    @Override
    public ChunkStore open(String path) throws IOException {
      return second.open();
    }

    @Override
    public ChunkStore openExisting(String path, DiskId disk) throws IOException {
      return open(path);
    }

    @Override
    public void added(ChunkStore volume) {}

    @Override
    public void removed(DiskId disk, Optional<ChunkStore> volume) {}
  }

  @Test
  void aCopiedDirectoryIsRefused() throws IOException {
    var _ = register(first);
    second.disk.restore(first.disk.image());
    assertThatThrownBy(() -> start(first, second)).hasMessageContaining("copy of another");
  }

  private VolumeSet withSealed(WholeChunk chunk) throws IOException {
    first.disk.wipe();
    second.disk.wipe();
    VolumeSet volumes = register(first, second);
    ChunkStore source = volumes.all().getFirst();
    StoredChunk stored = Samples.install(source, chunk, 1);
    var packed = source.pack(stored, stored.image());
    first.runAll();
    source.retire(stored, packed.resultNow());
    return volumes;
  }

  /** Returns whether the chunk was copied to the second disk. The original stays. */
  private boolean copy(VolumeSet volumes) throws IOException {
    ChunkStore source = volumes.all().getFirst();
    ChunkStore target = volumes.all().getLast();
    ReplicaMove move = target.moveFrom(source, Objects.requireNonNull(source.sealed(MOVED)));
    assertThat(target.refuseNewIfEmpty()).isFalse();
    var published = move.copy().thenAccept(target::publish);
    while (!published.isDone()) {
      assertThat(first.runOne() || second.runOne()).isTrue();
    }
    move.end(!published.isCompletedExceptionally());
    return !published.isCompletedExceptionally();
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 300_000})
  void aPowerCutAtAnyStepOfAMoveLeavesOneIntactReplica(int length) throws IOException {
    WholeChunk chunk = chunk(MOVED.value(), length);
    boolean crashed = true;
    for (int run = 0; crashed; run++) {
      VolumeSet before = withSealed(chunk);
      second.disk.dieAfter(run / 2);
      if (copy(before)) {
        before.all().getFirst().delete(MOVED);
      }
      crashed = second.disk.isDead();
      first.cutPower();
      second.cutPower();

      VolumeSet after = start(first, second);

      assertThat(after.replicaCount()).isEqualTo(1);
      assertHolds(Objects.requireNonNull(after.holding(MOVED)), List.of(chunk));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aCrashAtAnyStepOfAReplacementLeavesOneIntactReplica(int disk) throws IOException {
    WholeChunk old = chunk(MOVED.value(), 300_000);
    WholeChunk rebuilt = Samples.asReplica(old, 9);
    StoreFixture target = List.of(first, second).get(disk);
    boolean crashed = true;
    for (int run = 0; crashed; run++) {
      List<ChunkStore> before = withSealed(old).all();
      ChunkInstall install = before.get(disk).stage(rebuilt.spec(), rebuilt.replica());
      install.write(0, Checksums.of(rebuilt.content(), Frame.PIECE), rebuilt.content().duplicate());
      target.disk.dieAfter(run / 3);
      Throwable crash =
          catchThrowable(() -> {
            install.prepare(1, rebuilt.snapshot());
            before.getFirst().delete(MOVED);
            install.claim();
            var _ = install.commit();
          });
      crashed = target.disk.isDead();
      assertThat(crash != null).isEqualTo(crashed);
      if (run % 3 > 0) {
        first.cutPower();
        second.cutPower();
      }

      ChunkStore holder = Objects.requireNonNull(start(first, second).holding(MOVED));
      boolean replaced =
          holder.chunk(MOVED).map(StoredChunk::replica).equals(Optional.of(rebuilt.replica()));
      assertHolds(holder, List.of(replaced || !crashed ? rebuilt : old));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void ofAnInterruptedMoveTheIntactCopyStays(int corrupt) throws IOException {
    WholeChunk chunk = chunk(MOVED.value(), 300_000);
    assertThat(copy(withSealed(chunk))).isTrue();
    List.of(first, second).get(corrupt).disk.flipBit(new ChunkNames(MOVED).data(), 100_000, 0);

    VolumeSet after = start(first, second);

    assertThat(after.replicaCount()).isEqualTo(1);
    assertHolds(after.all().get(1 - corrupt), List.of(chunk));
  }

  @Test
  void aMoveWhoseWriteIsLostFails() throws IOException {
    VolumeSet volumes = withSealed(chunk(MOVED.value(), 300_000));
    second.disk.loseWrites(".data", 1);

    assertThat(copy(volumes)).isFalse();
    assertThat(second.disk.names()).noneMatch(name -> name.startsWith("chunks/"));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void ofAMovedReplicaTheCopyWithTheHigherPromiseStays(int newer) throws IOException {
    List<ChunkStore> before = register(first, second).all();
    var _ = Samples.install(before.get(newer), chunk(MOVED.value(), 10), 5);
    var _ = Samples.install(before.get(1 - newer), chunk(MOVED.value(), 10), 1);

    List<ChunkStore> after = start(first, second).all();

    assertThat(after)
        .filteredOn(volume -> volume.contains(MOVED))
        .containsExactly(after.get(newer));
  }

  @Test
  void registrationLeavesOutAHangingVolume() throws IOException {
    VolumeSet volumes = register(first, second);
    DiskProgress hanging = volumes.all().getFirst().progress();

    hanging.run(() -> {
      while (!hanging.isUnresponsive()) {
        var _ = hanging.checkForHang();
      }
      assertThat(volumes.raiseIncarnation(1))
          .isEqualTo(volumes.all().getLast().incarnation().number());
    });

    assertThat(volumes.working()).containsExactly(volumes.all().getLast());
  }

  @Test
  void onlyQuarantinedFilesArePurged() throws IOException {
    WholeChunk kept = chunk(MOVED.value(), 300_000);
    var _ = withSealed(kept);
    try (DiskFile file = first.disk.open("chunks/09/9.data", true)) {
      file.write(ByteBuffer.allocate(10), 0);
    }
    ChunkStore store = start(first, second).all().getFirst();
    assertThat(store.quarantinedFiles()).isEqualTo(1);

    store.deleteQuarantined();

    assertThat(store.quarantinedFiles()).isZero();
    assertThat(first.disk.list("chunks/09")).isEmpty();
    assertHolds(store, List.of(kept));
  }
}
