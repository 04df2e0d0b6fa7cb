package io.leasefs.master.state;

import static io.leasefs.common.model.RetentionMode.COMPLIANCE;
import static io.leasefs.common.model.RetentionMode.GOVERNANCE;
import static io.leasefs.master.state.LockedBucket.NOW;
import static io.leasefs.master.state.LockedBucket.change;
import static io.leasefs.master.state.LockedBucket.enableLock;
import static io.leasefs.master.state.LockedBucket.outcome;
import static io.leasefs.master.state.LockedBucket.put;
import static io.leasefs.master.state.LockedBucket.retention;
import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static java.util.Optional.empty;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.VersionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.state.inode.FileEntry;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Who may set, change and end a lock, and when a default retention applies. */
class ObjectLockStateTest {
  private static final String KEY = "/b/key";
  private static final String LOCKED = "OBJECT_LOCKED";
  private static final ObjectLock BY_DEFAULT = new ObjectLock(retention(GOVERNANCE, 30), false);

  private final LockedBucket bucket = new LockedBucket();
  private final MetadataState state = bucket.state;
  private final StateClient admin = bucket.admin;
  private final StateClient ann = bucket.ann;
  private final StateClient bob = bucket.bob;

  @Test
  void onlyTheBucketsOwnerOrAnAdministratorBypassesGovernance() {
    ok(put(bob, KEY, locking(GOVERNANCE, 60)), retain(bob, GOVERNANCE, 70, false));

    assertThat(retain(ann, GOVERNANCE, 50, false)).isEqualTo(LOCKED);
    assertThat(retain(bob, GOVERNANCE, 50, true)).isEqualTo(LOCKED);
    assertThat(deleteVersion(ann, KEY, false)).isEqualTo(LOCKED);
    assertThat(deleteVersion(bob, KEY, true)).isEqualTo(LOCKED);
    ok(retain(ann, GOVERNANCE, 50, true));
    assertThat(lockOf(KEY).retention()).isEqualTo(retention(GOVERNANCE, 50));
    ok(deleteVersion(admin, KEY, true));
    assertThat(state.objectLocks().retainedCount(GOVERNANCE)).isZero();
    assertThat(state.lockClock().isIdle()).isTrue();
  }

  @Test
  void aLinkInOnesOwnBucketGivesNoRightToBypass() {
    bucket.addBucket("/bobs", "bob");
    ok(put(ann, KEY, locking(GOVERNANCE, 60)));
    ok(change(bob, "/bobs/link", new PathChange.CreateLink(path(KEY))));

    assertThat(change(bob, "/bobs/link", new PathChange.SetRetention(empty(), empty(), NOW, true)))
        .isEqualTo(LOCKED);
    assertThat(deleteVersion(bob, "/bobs/link", true)).isEqualTo(LOCKED);
  }

  @Test
  void becomingComplianceNeitherShortensGovernanceNorInheritsItsLength() {
    ok(ann.put(KEY, 0666, 10));
    long slowClock = NOW - 900_000;
    ok(
        change(
            ann,
            KEY,
            new PathChange.SetRetention(empty(), retention(GOVERNANCE, 10), slowClock, false)));
    ok(retain(ann, COMPLIANCE, 10, false));

    bucket.pass(9_999);
    assertThat(deleteVersion(admin, KEY, true)).isEqualTo(LOCKED);
    bucket.pass(1);
    assertThat(deleteVersion(admin, KEY, false)).isEqualTo(LOCKED);
    ok(deleteVersion(admin, KEY, true));
  }

  @Test
  void aLegalHoldOutlastsTheRetentionAndCannotBeBypassed() throws IOException {
    ok(put(ann, KEY, locking(GOVERNANCE, 10)), hold(ann, true), ann.chmod(KEY, 0644));
    bucket.pass(10_000);

    assertThat(deleteVersion(admin, KEY, true)).isEqualTo(LOCKED);
    assertThat(hold(bob, false)).isEqualTo("PERMISSION");
    assertThat(bucket.admin.reloaded().stat(path(KEY)).objectLock())
        .isEqualTo(new ObjectLock(retention(GOVERNANCE, 10), true));
    ok(hold(ann, false), ann.open(KEY));
  }

  @Test
  void aReleasedHoldIsShownOnlyOnItsVersion() throws IOException {
    var released = new ObjectLock(empty(), false, true);
    ok(ann.put(KEY, 0666, 5), hold(ann, true), hold(ann, false));
    ok(put(ann, "/out/key", PublishOptions.NONE.withLock(released)));

    MetadataState loaded = admin.reloaded();
    assertThat(loaded.stat(path(KEY)).objectLock()).isEqualTo(released);
    assertThat(RandomStateTest.content(loaded.snapshot()))
        .isEqualTo(RandomStateTest.content(state.snapshot()));
    assertThat(lockOf("/out/key")).isEqualTo(ObjectLock.NONE);
    ok(put(ann, KEY, PublishOptions.NONE));
    assertThat(lockOf(KEY)).isEqualTo(ObjectLock.NONE);
  }

  @Test
  void aLockedDirectoryStaysUntilItsLockEnds() throws IOException {
    String folder = "/b/above/folder";
    ok(ann.mkdir("/b/above", 0777), ann.mkdir(folder, 0777), ann.mkdir("/b/other", 0777));
    var id = Optional.of(VersionId.of(ann.stat(folder).id()));
    var retention = retention(COMPLIANCE, 10);
    ok(change(ann, folder, new PathChange.SetRetention(id, retention, NOW, false)));

    for (String path : List.of(folder, "/b/above", "/b")) {
      assertThat(change(admin, path, new PathChange.Delete(true, true, false))).isEqualTo(LOCKED);
    }
    assertThat(change(admin, folder, new PathChange.RemoveXattr("s3.object"))).isEqualTo(LOCKED);
    assertThat(change(admin, folder, moveTo("/b/moved"))).isEqualTo(LOCKED);
    assertThat(change(admin, "/b/above", moveTo("/out"))).isEqualTo(LOCKED);
    assertThat(change(admin, "/b/other", moveTo(folder))).isEqualTo(LOCKED);
    assertThat(admin.reloaded().stat(path(folder)).objectLock().retention()).isEqualTo(retention);
    bucket.pass(10_000);
    ok(change(admin, "/b/above", new PathChange.Delete(true, true, false)));
    state.invariant();
  }

  private static PathChange moveTo(String target) {
    return new PathChange.Rename(path(target), PathChange.Rename.Mode.OVERWRITE);
  }

  @Test
  void aCheckpointKeepsRunningAndRequestedRetentions() throws IOException {
    ok(put(ann, KEY, locking(COMPLIANCE, 10)));
    bucket.pass(4_000);
    ok(put(ann, "/b/later", locking(GOVERNANCE, 10)));

    MetadataState loaded = admin.reloaded();

    loaded.invariant();
    assertThat(RandomStateTest.content(loaded.snapshot()))
        .isEqualTo(RandomStateTest.content(state.snapshot()));
    assertThat(loaded.lockClock().awaits(0)).isTrue();
    assertThat(loaded.objectLocks().retainedCount(COMPLIANCE)).isEqualTo(1);
  }

  @Test
  void aBadLockInAPutChangesNothing() {
    ok(ann.put(KEY, 0666, 5));

    assertThat(put(ann, KEY, locking(COMPLIANCE, 0))).isEqualTo("INVALID_ARGUMENT");
    assertThat(put(ann, KEY, locking(GOVERNANCE, 7_000_000_000L))).isEqualTo("INVALID_ARGUMENT");
    assertThat(put(ann, "/out/key", locking(COMPLIANCE, 9))).isEqualTo("NO_OBJECT_LOCK");
    assertThat(put(ann, "/b/.leasefs-s3-x/key", locking(COMPLIANCE, 9)))
        .isEqualTo("NO_OBJECT_LOCK");
    assertThat(ann.stat(KEY).lengthBytes()).isEqualTo(5);
    assertThat(state.exists(path("/out/key"))).isFalse();
  }

  @Test
  void onlyAVersionWithContentCanBeLocked() {
    ok(ann.mkdir(KEY, 0777), change(ann, "/b/link", new PathChange.CreateSymlink("key")));
    ok(ann.put("/b/gone", 0666, 5), ann.delete("/b/gone"));

    for (String path : List.of(KEY, "/b/link", "/b/gone", "/b/never")) {
      assertThat(change(ann, path, new PathChange.SetLegalHold(empty(), true))).isNotEqualTo("OK");
    }
    assertThat(state.objectLocks().heldCount()).isZero();
  }

  @Test
  void aFileIsLockedOnlyWhenNoChunkAcceptsWrites() {
    ok(ann.create(KEY, 0666, true));
    assertThat(hold(ann, true)).isEqualTo("FILE_IN_USE");
    endSessionOfWriter(KEY);
    assertThat(retain(admin, COMPLIANCE, 9, false)).isEqualTo("BUSY");
    seal(KEY);
    ok(hold(admin, true));
  }

  @Test
  void aCloseLocksOnlyAFileWithoutAnotherWriter() {
    ok(ann.create("/out/new", 0666, false), bob.open("/out/new"));
    FileId file = ann.stat("/out/new").id();
    var to = Optional.of(new Publication(path(KEY), true, empty(), locking(COMPLIANCE, 9)));
    List<FileEntry.Opening> openings = state.file(file).orElseThrow().openings();
    var close =
        new SmallFiles.Close(
            file,
            openings.getFirst().openNumber(),
            empty(),
            to,
            /* exclusive= */ false,
            Optional.empty());

    assertThat(ann.batch(close)).containsExactly("FILE_IN_USE");
    ok(admin.run(_ -> new Operation.EndSessions(1, List.of(openings.getLast().session()), NOW)));
    assertThat(ann.batch(close)).containsExactly("OK");
    assertThat(lockOf(KEY).retention()).isEqualTo(retention(COMPLIANCE, 9));
  }

  @Test
  void anEmptyLockedFileGetsNoContent() {
    ok(ann.put(KEY, 0666, 0), ann.put("/out/other", 0666, 5), hold(ann, true));

    assertThat(ann.closeLate(ann.stat(KEY).id(), 5)).isEqualTo("PERMISSION");
    assertThat(copy(CopyTree.Kind.CLONE_INTO_EMPTY, "/out/other", KEY)).isEqualTo(LOCKED);
  }

  @Test
  void theDefaultAppliesToEveryFileThatIsPlacedWhole() {
    ok(ann.put("/b/before", 0666, 5), ann.put("/b/empty", 0666, 0), ann.put("/b/joined", 0666, 0));
    for (String name : List.of("a", "b", "c", "d", "e")) {
      ok(ann.put("/out/" + name, 0666, 5));
    }
    setDefault();

    ok(ann.put("/b/put", 0666, 0));
    ok(change(ann, "/out/a", new PathChange.Rename(path("/b/renamed"), false)));
    ok(
        change(
            ann,
            "/out/b",
            new PathChange.Publish(path("/b/published"), false, PublishOptions.NONE)));
    ok(change(ann, "/b/linked", new PathChange.CreateLink(path("/out/c"))));
    ok(change(ann, "/b/copied", new PathChange.CopyVersion(0, path("/out/d"), false, false)));
    ok(copy(CopyTree.Kind.CLONE, "/out/d", "/b/cloned"));
    ok(copy(CopyTree.Kind.CLONE_INTO_EMPTY, "/out/d", "/b/empty"));
    ok(
        outcome(
            ann,
            call ->
                new Operation.Concat(call, path("/b/joined"), List.of(path("/out/e")), NOW, true)));
    ok(change(ann, "/b/before", new PathChange.Rename(path("/b/unlocked"), false)));
    ok(put(ann, "/b/own", locking(GOVERNANCE, 5)), ann.put("/b/.leasefs-s3-x/part", 0666, 5));

    assertThat(
            List.of("put", "renamed", "published", "linked", "copied", "cloned", "empty", "joined"))
        .allSatisfy(name -> assertThat(lockOf("/b/" + name)).as(name).isEqualTo(BY_DEFAULT));
    assertThat(lockOf("/b/own").retention()).isEqualTo(retention(GOVERNANCE, 5));
    assertThat(List.of(lockOf("/b/unlocked"), lockOf("/b/.leasefs-s3-x/part"), lockOf("/out/d")))
        .containsOnly(ObjectLock.NONE);
  }

  @Test
  void theDefaultAppliesWhenASessionEndsAndShowsOnceTheChunkIsSealed() {
    setDefault();
    ok(ann.create(KEY, 0666, true), ann.create("/b/empty", 0666, false));

    endSessionOfWriter(KEY);

    assertThat(admin.open(KEY)).isEqualTo("PERMISSION");
    assertThat(lockOf(KEY)).isEqualTo(ObjectLock.NONE);
    assertThat(state.isCacheable(path(KEY))).isFalse();
    seal(KEY);
    assertThat(lockOf(KEY)).isEqualTo(BY_DEFAULT);
    assertThat(lockOf("/b/empty")).isEqualTo(ObjectLock.NONE);
    ok(bob.closeLate(ann.stat("/b/empty").id(), 5));
    assertThat(lockOf("/b/empty")).isEqualTo(BY_DEFAULT);
  }

  @Test
  void theDefaultAppliesWhenTheLastOpeningEnds() {
    ok(ann.put(KEY, 0666, 5), ann.put("/b/recovered", 0666, 5));
    setDefault();
    ok(ann.open(KEY), bob.open(KEY));
    FileId file = ann.stat(KEY).id();
    List<FileEntry.Opening> openings = state.file(file).orElseThrow().openings();

    ann.batch(
        new SmallFiles.Close(
            file,
            openings.getFirst().openNumber(),
            empty(),
            empty(),
            /* exclusive= */ false,
            Optional.empty()));
    assertThat(lockOf(KEY)).isEqualTo(ObjectLock.NONE);
    bob.batch(
        new SmallFiles.Close(
            file,
            openings.getLast().openNumber(),
            empty(),
            empty(),
            /* exclusive= */ false,
            Optional.empty()));
    assertThat(lockOf(KEY)).isEqualTo(BY_DEFAULT);

    ok(ann.run(call -> new Operation.OpenExclusive(call, path("/b/recovered"), 0)));
    ok(bob.run(call -> new Operation.RecoverLease(call, path("/b/recovered"))));
    assertThat(lockOf("/b/recovered")).isEqualTo(BY_DEFAULT);
  }

  @Test
  void anEditInPlaceLocksTheNewVersionAndNotTheOneFromBeforeVersioning() {
    ok(admin.mkdir("/late", 0777), ann.put("/late/file", 0666, 5));
    var defaults = new DefaultRetention(GOVERNANCE, 1, DefaultRetention.Unit.DAYS);
    ok(change(admin, "/late", enableLock(Optional.of(defaults))), ann.open("/late/file"));

    endSessionOfWriter("/late/file");

    assertThat(ann.open("/late/file")).isEqualTo("PERMISSION");
    ok(ann.change("/late/file", new PathChange.DeleteVersion(Optional.of(VersionId.NULL), false)));
  }

  @Test
  void noTreeAvoidsALock() {
    ok(admin.mkdir("/late", 0777), ann.put("/late/tree/file", 0666, 5), ann.delete("/late/tree"));
    ok(ann.put("/out/tree/file", 0666, 5), ann.mkdir("/out/empty", 0777));

    assertThat(change(ann, "/out/tree", new PathChange.Rename(path("/b/tree"), false)))
        .isEqualTo("MUST_COPY");
    ok(ann.rename("/out/empty", "/b/empty"), copy(CopyTree.Kind.CLONE, "/out/tree", "/b/tree"));
    var defaults = new DefaultRetention(GOVERNANCE, 1, DefaultRetention.Unit.DAYS);
    ok(change(admin, "/late", enableLock(Optional.of(defaults))));
    assertThat(copy(CopyTree.Kind.CLONE, "/out/tree", "/late/clone")).isEqualTo("MUST_COPY");
    assertThat(change(ann, "/late/tree", new PathChange.Restore())).isEqualTo("MUST_COPY");
  }

  @Test
  void aSnapshotIsNotRestoredAtAboveOrBelowABucket() {
    ok(ann.mkdir("/b/d", 0777));
    for (String directory : List.of("/b/d", "/b", "")) {
      String top = directory.isEmpty() ? "/" : directory;
      String snapshot = directory + "/.snapshot/s";
      ok(admin.copy(CopyTree.Kind.SNAPSHOT, top, snapshot));
      assertThat(admin.copy(CopyTree.Kind.RESTORE, snapshot, top)).isEqualTo("INVALID_ARGUMENT");
    }
  }

  @Test
  void mirrorsAndVersionedBucketsRefuseEachOther() {
    ok(ann.mkdir("/b/d", 0777), ann.mkdir("/out/d", 0777));
    assertThat(List.of(pair(admin, "/"), pair(admin, "/b"), pair(admin, "/b/d")))
        .containsOnly("INVALID_ARGUMENT");

    ok(pair(admin, "/out/d"));
    assertThat(change(admin, "/out", enableLock(empty()))).isEqualTo("VERSIONING_STATE");
    assertThat(admin.rename("/out/d", "/b/mirrored")).isNotEqualTo("OK");

    StateClient other = StateClient.adminAt(FeatureLevel.NEWEST.number());
    ok(other.mkdir("/b", 0777), pair(other, "/"));
    assertThat(change(other, "/b", enableLock(empty()))).isEqualTo("VERSIONING_STATE");
  }

  @Test
  void nothingAtAboveOrBelowABucketIsDelegated() {
    ok(ann.mkdir("/b/d", 0777));

    assertThat(List.of("/", "/b", "/b/d", "/out"))
        .filteredOn(directory -> state.mayDelegate(path(directory), empty()))
        .containsExactly("/out");
  }

  private static String pair(StateClient client, String directory) {
    var step =
        new MirrorStep.Pair(
            "pair",
            MirrorApi.Role.SOURCE,
            new MirrorApi.Peer("dr", path("/b")),
            new MirrorApi.Settings(5, 0));
    var transition = new MirrorApi.Transition(path(directory), 0, 0, step);
    return client.run(call -> new Operation.ChangeMirror(call, transition, NOW));
  }

  private void setDefault() {
    var defaults = new DefaultRetention(GOVERNANCE, 30, DefaultRetention.Unit.SECONDS);
    ok(change(ann, "/b", enableLock(Optional.of(defaults))));
  }

  private void endSessionOfWriter(String path) {
    SessionId session =
        state.file(ann.stat(path).id()).orElseThrow().openings().getFirst().session();
    ok(admin.run(_ -> new Operation.EndSessions(1, List.of(session), NOW)));
  }

  private void seal(String path) {
    ChunkHandle chunk = state.chunkAt(ann.stat(path).id(), 0).orElseThrow().handle();
    ok(
        admin.run(
            _ -> new Operation.SealChunk(chunk, 1, new ChunkSeal(2, 5, 0), List.of(), 0, 1, NOW)));
  }

  private String copy(CopyTree.Kind kind, String source, String target) {
    return outcome(ann, call -> new CopyTree(call, kind, path(source), path(target), 100, NOW));
  }

  private static PublishOptions locking(RetentionMode mode, long seconds) {
    return PublishOptions.NONE.withLock(new ObjectLock(retention(mode, seconds), false), NOW);
  }

  private static String retain(
      StateClient client, RetentionMode mode, long seconds, boolean bypass) {
    return change(
        client, KEY, new PathChange.SetRetention(empty(), retention(mode, seconds), NOW, bypass));
  }

  private static String hold(StateClient client, boolean on) {
    return change(client, KEY, new PathChange.SetLegalHold(empty(), on));
  }

  private String deleteVersion(StateClient client, String path, boolean bypass) {
    var version = Optional.of(VersionId.of(admin.stat(path).id()));
    return change(client, path, new PathChange.DeleteVersion(version, bypass));
  }

  private ObjectLock lockOf(String path) {
    return admin.stat(path).objectLock();
  }
}
