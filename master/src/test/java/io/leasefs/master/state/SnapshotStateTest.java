package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.DiffPage;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.Operation.CopyTree.Kind;
import io.leasefs.master.log.Operation.DeleteSnapshot;
import io.leasefs.master.log.Operation.DropStagedCopy;
import io.leasefs.master.log.Operation.StageCopy;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The logged rules for snapshots and clones. */
class SnapshotStateTest {
  final StateClient admin = StateClient.admin();
  final StateClient alice = admin.user("alice");
  final StateClient bob = admin.user("bob");
  final MetadataState state = admin.state;

  @BeforeEach
  void createTree() {
    ok(
        admin.chmod("/", 0777),
        alice.mkdir("/a/sub", 0755),
        alice.put("/a/f", 0644, 10),
        alice.put("/a/sub/g", 0600, 20));
  }

  @Test
  void snapshotIsHiddenFromListingsTotalsAndQuotas() {
    Usage before = state.usage(FilePath.ROOT);
    ok(admin.setQuota("/a", 30, 3), snapshot(alice, "/a", "s"));
    assertThat(state.usage(FilePath.ROOT)).isEqualTo(before);
    assertThat(state.list(path("/a"), "", 10))
        .extracting(one -> one.path().name())
        .containsExactly("f", "sub");
    assertThat(state.usage(path("/a/.snapshot/s"))).isEqualTo(new Usage(2, 2, 30, 0, 2));
    assertThat(copy(alice, Kind.CLONE, "/a/f", "/a/h")).isEqualTo("QUOTA_EXCEEDED");
  }

  @Test
  void nothingInASnapshotCanBeChanged() {
    ok(alice.put("/a/empty", 0644, 0), snapshot(alice, "/a", "s"));
    String file = "/a/.snapshot/s/f";
    assertThat(
            List.of(
                admin.open(file),
                admin.open(FilePath.ofId(admin.stat(file).id()).text()),
                admin.delete(file),
                admin.delete("/a/.snapshot"),
                admin.chmod(file, 0),
                admin.put(file, 0644, 1),
                admin.mkdir("/a/.snapshot/t/u", 0755),
                admin.rename(file, "/x"),
                admin.rename("/a/f", file),
                admin.rename("/a/.snapshot", "/x"),
                admin.concat("/a/f", file),
                admin.closeLate(admin.stat("/a/.snapshot/s/empty").id(), 5),
                copy(admin, Kind.CLONE, "/a/f", file + "2"),
                copy(admin, Kind.CLONE_INTO_EMPTY, "/a/f", "/a/.snapshot/s/empty"),
                snapshot(admin, "/a/.snapshot/s", "t")))
        .containsOnly("PERMISSION");
  }

  @Test
  void directoryWithSnapshotsCanBeMovedButNotDeleted() {
    ok(snapshot(alice, "/a/sub", "s"), snapshot(alice, "/a", "outer"));
    assertThat(state.exists(path("/a/.snapshot/outer/sub/.snapshot"))).isFalse();
    assertThat(copy(alice, Kind.RESTORE, "/a/.snapshot/outer", "/a")).isEqualTo("NOT_EMPTY");
    ok(delete(alice, "/a/.snapshot/outer"), alice.rename("/a", "/b"));
    assertThat(alice.delete("/b")).isEqualTo("NOT_EMPTY");
    ok(delete(alice, "/b/sub/.snapshot/s"), alice.delete("/b"));
  }

  @Test
  void ordinaryDirectoryNamedSnapshotStaysOrdinary() throws IOException {
    ok(alice.put("/a/sub/.snapshot/s/x", 0644, 1), snapshot(alice, "/a", "s"));
    assertThat(snapshot(alice, "/a/sub", "t")).isEqualTo("ALREADY_EXISTS");
    assertThat(delete(alice, "/a/sub/.snapshot/s")).isEqualTo("NOT_FOUND");
    MetadataState loaded = reloaded();
    assertThat(loaded.list(path("/a/sub"), "", 10)).hasSize(2);
    assertThat(loaded.list(path("/a"), "", 10)).hasSize(2);
    assertThat(loaded.exists(path("/a/.snapshot/s/sub/.snapshot/s/x"))).isTrue();
    ok(alice.delete("/a/sub/.snapshot/s/x"));
  }

  /** Written by c0b36ec after creating {@code /old/.snapshot/s}. */
  @Test
  void releasedDirectoryNamedSnapshotStaysWritable() throws IOException {
    String written =
        "4c45415345465343000000050000008d4f8d326002000000000202d00f0000020202000000020202"
            + "020200000202020a060608000100000a02da0700000000000200080000002001010202066f6c640a"
            + "00000200060000001801010202122e736e617073686f740000000200040000000401010202027300"
            + "0000020002000000000101000000000000000000000000feffffffffffffffff0100000000000000"
            + "0000000000b1f6c521000000000000008d";
    MetadataState old = Checkpoint.read(new ByteArrayInputStream(HexFormat.of().parseHex(written)));
    ClientCall call = new ClientCall(new RequestId(new ClientId(9, 9), 1, 1, 0), 1000, 0);
    old.apply(
            old.nextOrdinal(1),
            1,
            new Operation.ChangePath(
                call, path("/old/.snapshot/s/new"), new PathChange.Mkdir(false, 0755), 0))
        .valueOrThrow();
    old.invariant();
    assertThat(old.list(path("/old"), "", 10))
        .extracting(one -> one.path().name())
        .containsExactly(".snapshot");
    assertThat(old.usage(path("/old")).folders()).isEqualTo(4);
  }

  @Test
  void copiesGiveNoNewAccess() {
    assertThat(snapshot(bob, "/a", "s")).isEqualTo("PERMISSION");
    ok(snapshot(alice, "/a", "s"));
    assertThat(
            List.of(
                delete(bob, "/a/.snapshot/s"),
                copy(bob, Kind.RESTORE, "/a/.snapshot/s", "/a"),
                copy(bob, Kind.CLONE, "/a", "/mine"),
                copy(bob, Kind.CLONE, "/a/.snapshot/s/sub/g", "/mine"),
                copy(bob, Kind.CLONE, "/a/f", "/a/mine")))
        .containsOnly("PERMISSION");
    assertThat(bob.access().mayRead(admin.stat("/a/.snapshot/s/sub/g").id())).isFalse();
    ok(copy(bob, Kind.CLONE, "/a/f", "/mine"));
    assertThat(admin.stat("/mine").owner()).isEqualTo("bob");
  }

  @Test
  void onlyAnAdministratorsCloneKeepsOwners() {
    admin.apply(_ -> new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST));
    assertThat(copy(alice, Kind.CLONE_PRESERVING, "/a", "/b")).isEqualTo("PERMISSION");
    ok(copy(admin, Kind.CLONE_PRESERVING, "/a", "/b"));
    assertThat(admin.stat("/b/sub/g").owner()).isEqualTo("alice");
  }

  @Test
  void numberOfSnapshotsIsLimited() {
    ok(admin.mkdir("/empty", 0755));
    for (int i = 0; i < SnapshotApi.MAX_PER_DIRECTORY; i++) {
      ok(snapshot(admin, "/empty", "s" + i));
    }
    assertThat(snapshot(admin, "/empty", "more")).isEqualTo("QUOTA_EXCEEDED");
    assertThat(
            state.snapshots().list(admin.access(), FilePath.ROOT, true, "/empty/.snapshot/s1", 2))
        .extracting(SnapshotStatus::name)
        .containsExactly("s10", "s100");
  }

  @Test
  void openChunkKeepsATreeFromBeingCopied() {
    ok(alice.create("/a/sub/open", 0644, true));
    assertThat(snapshot(alice, "/a", "s")).isEqualTo("BUSY");
    ok(copy(alice, Kind.CLONE, "/a/f", "/b"));
  }

  @Test
  void chunkIsFreedWithItsLastReference() {
    ok(
        snapshot(alice, "/a", "s"),
        copy(alice, Kind.CLONE, "/a/f", "/b"),
        copy(alice, Kind.CLONE, "/a/f", "/c"),
        alice.concat("/b", "/c"),
        alice.delete("/a/f"),
        alice.delete("/a/sub"));
    purge();
    assertThat(state.usage(path("/a/.snapshot")).storedBytes()).isEqualTo(20);
    assertThat(state.usage(path("/b"))).isEqualTo(new Usage(1, 0, 20, 10, 2));
    ok(delete(alice, "/a/.snapshot/s"));
    purge();
    assertThat(state.chunkCount()).isEqualTo(1);
    ok(alice.delete("/b"));
    purge();
    assertThat(state.chunkCount()).isZero();
    assertThat(state.inodeCount()).isEqualTo(2);
  }

  @Test
  void stagedSourceIsFrozenAndSurvivesACheckpoint() throws IOException {
    ClientCall call = new ClientCall(new RequestId(new ClientId(9, 9), 1, 1, 0), 1000, 0);
    CopyTree copy = new CopyTree(call, Kind.SNAPSHOT, path("/a"), path("/a/.snapshot/s"), 1, 0);
    ok(admin.run(_ -> new StageCopy(copy)));
    assertThat(alice.delete("/a/sub/g")).isEqualTo("TIMED_OUT");
    assertThat(admin.run(_ -> copy)).isEqualTo("BUSY");
    ChunkEntry chunk = state.chunkAt(admin.stat("/a/sub/g").id(), 0).orElseThrow();
    assertThat(
            admin.run(_ ->
                new Operation.BeginReconfiguration(
                    chunk.handle(),
                    2,
                    Operation.ReconfigurationReason.OVERWRITE,
                    false,
                    false,
                    Optional.empty())))
        .isEqualTo("STALE_VERSION");
    ok(alice.put("/elsewhere", 0644, 1));

    MetadataState loaded = reloaded();
    for (int i = 0; i < furtherSlices(); i++) {
      loaded.apply(loaded.nextOrdinal(1), 1, new StageCopy(copy)).valueOrThrow();
    }
    loaded.apply(loaded.nextOrdinal(1), 1, copy).valueOrThrow();
    loaded.invariant();
    assertThat(
            loaded
                .snapshots()
                .diff(
                    loaded.access(Optional.empty()),
                    path("/a"),
                    "s",
                    Optional.empty(),
                    Optional.empty())
                .entries())
        .isEmpty();

    ok(admin.run(_ -> new DropStagedCopy()), alice.delete("/a/sub/g"));
  }

  /** The slices that a snapshot of the tree needs between its first and its last. */
  int furtherSlices() {
    return 2;
  }

  @Test
  void diffNamesEachKindOfChange() {
    ok(
        alice.put("/a/same", 0644, 1),
        alice.put("/a/type", 0644, 1),
        snapshot(alice, "/a", "s"),
        alice.put("/a/f", 0644, 10),
        alice.rename("/a/sub/g", "/a/sub/h"),
        alice.delete("/a/type"),
        alice.mkdir("/a/type/below", 0755),
        alice.chmod("/a", 0700));
    assertThat(
            state
                .snapshots()
                .diff(alice.access(), path("/a"), "s", Optional.empty(), Optional.empty())
                .entries())
        .extracting(one -> one.kind() + " " + one.path())
        .containsExactly(
            "MODIFIED ",
            "MODIFIED f",
            "DELETED sub/g",
            "CREATED sub/h",
            "DELETED type",
            "CREATED type");
  }

  @Test
  void diffPagesListEachDifferenceOnce() {
    MetadataState large = new MetadataState();
    SmallFileLoad load =
        new SmallFileLoad(operation -> large.apply(large.nextOrdinal(0), 1, operation));
    load.fill(6000);
    load.apply(
        new CopyTree(load.call(), Kind.SNAPSHOT, FilePath.ROOT, path("/.snapshot/s"), 100_000, 0));
    List<String> deleted = new ArrayList<>();
    for (int file = 0; file < 6000; file += 3) {
      load.apply(
          new Operation.ChangePath(
              load.call(), SmallFileLoad.path(file), new PathChange.Delete(false, true, false), 0));
      deleted.add(SmallFileLoad.path(file).text().substring(1));
    }
    load.apply(new Operation.PurgeFiles(large.purgeable(10_000)));
    large.invariant();
    List<String> found = new ArrayList<>();
    Optional<String> cursor = Optional.empty();
    do {
      DiffPage page =
          large
              .snapshots()
              .diff(large.access(Optional.empty()), FilePath.ROOT, "s", Optional.empty(), cursor);
      assertThat(page.entries()).hasSizeLessThan(deleted.size());
      page.entries().forEach(one -> found.add(one.path()));
      cursor = page.next();
    } while (cursor.isPresent());
    assertThat(found).isEqualTo(deleted.stream().sorted().toList());
  }

  @Test
  void rootCanBeRestored() {
    Usage before = state.usage(FilePath.ROOT);
    ok(
        snapshot(admin, "/", "s"),
        alice.delete("/a/sub"),
        alice.put("/new", 0644, 5),
        copy(admin, Kind.RESTORE, "/.snapshot/s", "/"));
    assertThat(state.usage(FilePath.ROOT).lengthBytes()).isEqualTo(before.lengthBytes());
    assertThat(admin.stat("/a/sub/g").owner()).isEqualTo("alice");
    ok(
        admin.restore("/.before-restore"),
        alice.open("/.before-restore/new"),
        alice.open("/a/sub/g"));
  }

  @Test
  void onlyTheOwnerSchedulesAndOnlyOlderScheduledSnapshotsExpire() throws IOException {
    ok(admin.run(_ -> new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST)));
    assertThat(schedule(bob)).isEqualTo("PERMISSION");
    ok(
        schedule(alice),
        snapshot(alice, "/a", "manual"),
        scheduled("x", 1_000),
        scheduled("y", 2_000),
        scheduled("z", 3_000));
    ok(alice.run(call -> new Operation.RenameSnapshot(call, path("/a/.snapshot/y"), "kept", 0)));
    assertThat(
            List.of(
                scheduled("early", 3_999),
                expire("x", 5_999),
                expire("manual", 99_000),
                expire("kept", 99_000),
                expire("z", 99_000)))
        .containsOnly("INVALID_ARGUMENT");
    assertThat(
            reloaded()
                .snapshots()
                .schedules()
                .due(admin.stat("/a").id(), 6_000)
                .orElseThrow()
                .expired())
        .contains(path("/a/.snapshot/x"));
    ok(expire("x", 6_000));
  }

  @Test
  void aSnapshotDatedAheadDoesNotDelayExpiry() {
    ok(admin.run(_ -> new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST)), schedule(alice));
    ok(scheduled("ahead", 900_000), scheduled("x", 1_000), scheduled("y", 2_000));
    assertThat(
            state.snapshots().schedules().due(admin.stat("/a").id(), 6_000).orElseThrow().expired())
        .contains(path("/a/.snapshot/x"));
  }

  @Test
  void schedulePausesInTheTrashAndEndsWithItsDirectory() throws IOException {
    ok(admin.run(_ -> new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST)), schedule(alice));
    FileId id = admin.stat("/a").id();
    ok(alice.delete("/a"));
    assertThat(state.snapshots().schedules().due(id, 1_000)).isEmpty();
    purge();
    assertThat(reloaded().snapshots().schedules().directories()).isEmpty();
  }

  private static String schedule(StateClient client) {
    return client.run(call ->
        new Operation.SetSnapshotSchedule(
            call, path("/a"), Optional.of(new SnapshotSchedule(1_000, 5_000))));
  }

  private String scheduled(String name, long millis) {
    return admin.run(call ->
        new CopyTree(
            call, Kind.SCHEDULED_SNAPSHOT, path("/a"), path("/a/.snapshot/" + name), 100, millis));
  }

  private String expire(String name, long millis) {
    return admin.run(_ -> new Operation.ExpireSnapshot(path("/a/.snapshot/" + name), millis));
  }

  private static String snapshot(StateClient client, String directory, String name) {
    return copy(client, Kind.SNAPSHOT, directory, SnapshotApi.path(path(directory), name).text());
  }

  private static String copy(StateClient client, Kind kind, String source, String target) {
    return client.run(call -> new CopyTree(call, kind, path(source), path(target), 100, 0));
  }

  static String delete(StateClient client, String snapshot) {
    return client.run(call -> new DeleteSnapshot(call, path(snapshot), 0));
  }

  void purge() {
    ok(admin.run(_ -> new Operation.EmptyTrash(Optional.empty(), Long.MAX_VALUE)));
    while (!state.purgeable(100).isEmpty()) {
      ok(admin.run(_ -> new Operation.PurgeFiles(state.purgeable(100))));
    }
  }

  private MetadataState reloaded() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Checkpoint.write(state, out);
    MetadataState loaded = Checkpoint.read(new ByteArrayInputStream(out.toByteArray()));
    loaded.invariant();
    return loaded;
  }
}
