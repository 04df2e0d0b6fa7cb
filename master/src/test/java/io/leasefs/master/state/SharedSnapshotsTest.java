package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.OperationResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Repeats the tests of snapshots at the level at which they share inodes, and adds its own. */
class SharedSnapshotsTest extends SnapshotStateTest {
  @BeforeEach
  void raiseLevel() {
    ok(admin.run(_ -> new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST)));
  }

  @Override
  int furtherSlices() {
    return 4;
  }

  @Test
  void renamedDirectoryStaysShared() {
    ok(alice.snapshot("/a", "1"), alice.rename("/a/sub", "/a/new"), alice.snapshot("/a", "2"));
    FileId first = admin.stat("/a/.snapshot/1/sub/g").id();
    FileId second = admin.stat("/a/.snapshot/2/new/g").id();
    assertThat(first).isNotEqualTo(second);
    assertThat(second.value()).isLessThan(1L << 53);
    assertThat(state.paths(state.references().storedId(first)))
        .containsExactly(path("/a/.snapshot/2/new/g"), path("/a/.snapshot/1/sub/g"));
    assertThat(compare(alice, "new").pairs()).isEmpty();
  }

  @Test
  void entriesOfASnapshotNameTheirOriginals() throws IOException {
    ok(alice.snapshot("/a", "1"), alice.copy(CopyTree.Kind.CLONE, "/a/.snapshot/1", "/clone"));
    MetadataState loaded = admin.reloaded();
    for (String below : List.of("", "/f", "/sub", "/sub/g")) {
      assertThat(loaded.stat(path("/a/.snapshot/1" + below)).details().originalId())
          .contains(admin.stat("/a" + below).id());
      assertThat(admin.stat("/a" + below).details().originalId()).isEmpty();
      assertThat(admin.stat("/clone" + below).details().originalId()).isEmpty();
    }
    assertThat(admin.stat("/a/.snapshot").details().originalId()).isEmpty();
  }

  @Test
  void snapshotFromBelowLevel3NamesNoOriginals() {
    StateClient old = StateClient.adminAt(2);
    ok(old.put("/a/f", 0644, 1), old.snapshot("/a", "old"));
    old.raiseLevel(5);
    ok(old.snapshot("/a", "new"));
    assertThat(old.stat("/a/.snapshot/old").details().originalId()).isEmpty();
    assertThat(old.stat("/a/.snapshot/old/f").details().originalId()).isEmpty();
    assertThat(old.stat("/a/.snapshot/new/f").details().originalId()).isPresent();
  }

  /** Tools such as tar find the files that are new at their paths by the change time alone. */
  @ParameterizedTest
  @CsvSource({"4, 0", "5, 7"})
  void restoredAndClonedFilesGetANewChangeTime(int level, long changedMillis) {
    StateClient user = StateClient.adminAt(level);
    ok(user.put("/a/f", 0644, 1), user.put("/g", 0644, 1), user.snapshot("/a", "1"));
    FileStatus before = user.stat("/a/f");
    ok(
        user.run(call ->
            new CopyTree(call, CopyTree.Kind.RESTORE, path("/a/.snapshot/1"), path("/a"), 9, 7)),
        user.run(call ->
            new CopyTree(call, CopyTree.Kind.CLONE_PRESERVING, path("/g"), path("/h"), 9, 7)),
        user.delete("/g"),
        user.run(call -> new Operation.ChangePath(call, path("/g"), new PathChange.Restore(), 7)));
    for (String file : List.of("/a/f", "/g", "/h")) {
      assertThat(user.stat(file).details().changedMillis()).as(file).isEqualTo(changedMillis);
      assertThat(user.stat(file).modifiedMillis()).as(file).isEqualTo(before.modifiedMillis());
    }
  }

  @Test
  void openFileHasOtherTimesInASnapshotThanAfterAWriteInTheSameMillisecond() {
    ok(alice.put("/a/open", 0644, 0));
    var opened =
        (OperationResult.Opened)
            alice
                .apply(call ->
                    new Operation.OpenForWrite(call, path("/a/open"), 0, 0, Optional.empty()))
                .valueOrThrow();
    ok(
        alice.run(call -> new Operation.MakeHole(call, opened.file(), new HoleChange.Extend(5), 7)),
        alice.snapshot("/a", "1"),
        alice.run(call ->
            new Operation.CloseFile(
                call,
                opened.file(),
                opened.openNumber(),
                Optional.empty(),
                Optional.empty(),
                /* endSession= */ false,
                9,
                Optional.of(7L))),
        alice.snapshot("/a", "2"));
    assertThat(admin.stat("/a/.snapshot/1/open").details().changedMillis()).isEqualTo(6);
    assertThat(admin.stat("/a/.snapshot/2/open").details().changedMillis()).isEqualTo(7);
  }

  @Test
  void eachSnapshotKeepsItsOwnPermissions() {
    ok(alice.chmod("/a/sub/g", 0644), alice.snapshot("/a", "1"));
    ok(alice.chmod("/a/sub", 0700), alice.rename("/a/f", "/a/sub/f"), alice.snapshot("/a", "2"));
    FileId open = admin.stat("/a/.snapshot/1/sub/g").id();
    FileId stored = state.references().storedId(open);
    assertThat(List.of(open, stored)).allMatch(bob.access()::mayRead);
    assertThat(bob.access().mayRead(admin.stat("/a/.snapshot/2/sub/g").id())).isFalse();
    assertThat(admin.open(FilePath.ofId(stored).text())).isEqualTo("PERMISSION");
    assertThat(compare(alice, "").pairs().getFirst().before().orElseThrow().counterpart())
        .isPresent();
    assertThat(compare(bob, "").pairs().getFirst().before().orElseThrow().counterpart()).isEmpty();
    assertThatThrownBy(() -> compare(bob, "sub")).hasMessageContaining("permission denied");
    ok(delete(alice, "/a/.snapshot/1"));
    assertThat(bob.access().mayRead(stored)).isFalse();
  }

  @Test
  void guessedIdOfAStoredCopyGivesNoAccess() {
    ok(alice.put("/a/sub/private/secret", 0644, 1), alice.chmod("/a/sub/private", 0700));
    ok(alice.chmod("/a/sub/g", 0644), alice.snapshot("/a", "1"), alice.snapshot("/a", "2"));
    long last = admin.stat("/a/.snapshot/2").id().value();
    for (long id = 0; id <= last; id++) {
      String secret = FilePath.ofId(new FileId(id)).text() + "/private/secret";
      if (state.exists(path(secret))) {
        assertThatThrownBy(() -> bob.access().check(path(secret), 0), secret)
            .hasMessageContaining("permission denied");
      }
    }
    FileId shown = admin.stat("/a/.snapshot/1/sub/g").id();
    bob.access().checkLocate(shown);
    assertThatThrownBy(() -> bob.access().checkLocate(state.references().storedId(shown)))
        .hasMessageContaining("permission denied");
  }

  @Test
  void shortPurgeDoesNotSlowTheFollowingOnes() {
    MetadataState large = new MetadataState();
    SmallFileLoad load = loadAtNewestLevel(large);
    load.fill(3_000);
    snapshot(load, "1", 10_000);
    for (int i = 0; i < 990; i++) {
      change(load, "/d0/" + i, new PathChange.CreateSymlink("target"));
    }
    snapshot(load, "2", 10_000);
    load.apply(new Operation.DeleteSnapshot(load.call(), path("/.snapshot/1"), 0));
    load.apply(new Operation.DeleteSnapshot(load.call(), path("/.snapshot/2"), 0));
    for (int i = 0; i < 4; i++) {
      load.apply(new Operation.PurgeFiles(large.purgeable(1_000)));
    }
    assertThat(large.hasLeftovers()).isFalse();
  }

  @Test
  void endingAndRemovingVersionsCountsTheirChunks() {
    MetadataState large = new MetadataState();
    SmallFileLoad load = loadAtNewestLevel(large);
    load.fill(2_000);
    FilePath whole = SmallFileLoad.path(0);
    for (int i = 1; i < 2_000; i++) {
      load.apply(new Operation.Concat(load.call(), whole, List.of(SmallFileLoad.path(i)), 0, true));
    }
    for (int i = 0; i < 10; i++) {
      load.apply(new CopyTree(load.call(), CopyTree.Kind.CLONE, whole, path("/d1/" + i), 1, 0));
    }
    snapshot(load, "1", 100_000);
    change(load, "/d1", new PathChange.Delete(true, true, false));
    var slice =
        new Operation.StageCopy(
            new CopyTree(
                load.call(), CopyTree.Kind.SNAPSHOT, FilePath.ROOT, path("/.snapshot/2"), 100, 0));
    int slices = 0;
    while (((OperationResult.Counted) load.apply(slice)).count() > 0) {
      slices++;
    }
    assertThat(slices).isEqualTo(10);
    load.apply(new Operation.DropStagedCopy());
    load.apply(new Operation.DeleteSnapshot(load.call(), path("/.snapshot/1"), 0));
    assertThat(large.hasLeftovers()).isTrue();
    large.invariant();
  }

  @Test
  void chunksCountTowardsTheNewestSnapshotThatHasThem() {
    ok(alice.snapshot("/a", "1"), alice.snapshot("/a", "2"), alice.delete("/a/f"));
    purge();
    ok(alice.snapshot("/a", "3"));
    assertThat(stored()).containsExactly(0L, 10L, 0L);
    ok(delete(alice, "/a/.snapshot/2"));
    assertThat(stored()).containsExactly(10L, 0L);
    assertThat(state.quota(path("/a")).retained().orElseThrow().snapshotBytes()).isEqualTo(10);
    ok(delete(alice, "/a/.snapshot/1"));
    purge();
    assertThat(state.chunkCount()).isEqualTo(1);
  }

  @Test
  void holdEndsWithItsSnapshot() {
    ok(alice.snapshot("/a", "1"), alice.snapshot("/a", "2"));
    ok(
        alice.change("/a/.snapshot/1/f", new PathChange.Hold(true)),
        alice.change("/a/.snapshot/2/f", new PathChange.Hold(true)),
        delete(alice, "/a/.snapshot/1"),
        alice.change("/a/.snapshot/2/f", new PathChange.Hold(false)));
  }

  @Test
  void snapshotAfterARestoredBackupMakesSharedContentFinal() {
    ok(alice.snapshot("/a", "1"));
    FileId before = admin.stat("/a/.snapshot/1/f").id();
    FileId stored = state.references().storedId(before);
    ok(admin.run(_ -> new Operation.RaiseGeneration(1, 1_000)));
    assertThat(state.references().isAsRestored(stored)).isTrue();
    ok(admin.snapshot("/a", "2"));
    assertThat(state.references().isAsRestored(stored)).isFalse();
    assertThat(admin.stat("/a/.snapshot/1/f").id()).isEqualTo(before);
  }

  @Test
  void snapshotBegunBelowTheLevelStaysAFullCopy() {
    StateClient old = StateClient.admin();
    var call = new Operation.ClientCall(new RequestId(new ClientId(9, 9), 1, 1, 0), 1000, 0);
    var copy = new CopyTree(call, CopyTree.Kind.SNAPSHOT, path("/a"), path("/a/.snapshot/1"), 1, 0);
    ok(old.put("/a/f", 0644, 1), old.run(_ -> new Operation.StageCopy(copy)));
    ok(old.run(_ -> new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST)), old.run(_ -> copy));
    FileStatus file = old.stat("/a/.snapshot/1/f");
    ok(old.chmod("/a/f", 0600), old.snapshot("/a", "2"));
    assertThat(
            old.state
                .snapshots()
                .diff(old.access(), path("/a"), "1", Optional.of("2"), Optional.empty())
                .entries())
        .extracting(SnapshotApi.Difference::path)
        .containsExactly("f");
    assertThatThrownBy(() -> compare(old, "")).hasMessageContaining("below feature level 3");
    ok(delete(old, "/a/.snapshot/2"));
    assertThat(old.stat("/a/.snapshot/1/f")).isEqualTo(file);
  }

  @Test
  void largeDirectoryCostsWhatChanged() {
    MetadataState large = new MetadataState();
    SmallFileLoad load = loadAtNewestLevel(large);
    snapshot(load, "empty", 10);
    for (int i = 0; i < 5_000; i++) {
      change(load, "/d/" + i, new PathChange.Mkdir(true, 0755));
    }
    snapshot(load, "1", 10_000);
    change(load, "/d/7/new", new PathChange.Mkdir(false, 0755));
    long inodes = large.inodeCount();
    snapshot(load, "2", 4);
    assertThat(large.inodeCount() - inodes).as("a root and four versions").isEqualTo(5);
    assertThat(differingNames(large, "1")).containsExactly("7");
    assertThat(differingNames(large, "empty")).hasSize(5_000).isSorted().doesNotHaveDuplicates();

    change(load, "/d", new PathChange.Delete(true, true, false));
    snapshot(load, "3", 10_000);
    assertThat(large.list(path("/.snapshot/2/d"), "", 9_000)).hasSize(5_000);
    load.apply(new Operation.DeleteSnapshot(load.call(), path("/.snapshot/1"), 0));
    assertThat(large.hasLeftovers()).isFalse();
    load.apply(new Operation.DeleteSnapshot(load.call(), path("/.snapshot/2"), 0));
    assertThat(large.hasLeftovers()).isTrue();
    large.invariant();
    while (large.hasLeftovers() || !large.purgeable(1).isEmpty()) {
      load.apply(new Operation.PurgeFiles(large.purgeable(1_000)));
    }
    assertThat(large.inodeCount()).as("/, .snapshot, two roots and their versions").isEqualTo(6);
  }

  private static SmallFileLoad loadAtNewestLevel(MetadataState large) {
    var load = new SmallFileLoad(operation -> large.apply(large.nextOrdinal(0), 1, operation));
    load.apply(new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST));
    return load;
  }

  private static List<String> differingNames(MetadataState in, String from) {
    List<String> names = new ArrayList<>();
    for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
      var access = in.access(Optional.empty());
      var page =
          in.snapshots().compare(access, FilePath.ROOT, from, Optional.of("2"), "d", after.get());
      assertThat(page.pairs()).hasSizeLessThan(2_500);
      page.pairs().forEach(pair -> names.add(pair.name()));
      after = page.next();
    }
    return names;
  }

  private static void change(SmallFileLoad load, String path, PathChange change) {
    load.apply(new Operation.ChangePath(load.call(), path(path), change, 0));
  }

  private static void snapshot(SmallFileLoad load, String name, int slice) {
    FilePath target = SnapshotApi.path(FilePath.ROOT, name);
    load.apply(new CopyTree(load.call(), CopyTree.Kind.SNAPSHOT, FilePath.ROOT, target, slice, 0));
  }

  private List<Long> stored() {
    return state.snapshots().list(admin.access(), path("/a"), false, "", 10).stream()
        .map(SnapshotApi.SnapshotStatus::storedBytes)
        .toList();
  }

  private static DirectoryComparison compare(StateClient client, String relative) {
    return client
        .state
        .snapshots()
        .compare(client.access(), path("/a"), "1", Optional.of("2"), relative, "");
  }
}
