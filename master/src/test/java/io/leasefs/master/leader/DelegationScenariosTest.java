package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.MILLIS;
import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.RangeRequest;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.cache.lease.CacheLeaseTable;
import io.leasefs.master.log.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Grants, recalls and expiry of delegations against the whole control loop, in stepped time. */
class DelegationScenariosTest {
  // /top/d/file, /top/d/sub, /top/other and /else/file exist.
  private static final FilePath TOP = path("/top");
  private static final FilePath D = path("/top/d");
  private static final FilePath FILE = path("/top/d/file");
  private static final FilePath ELSE = path("/else");
  private static final Quota QUOTA = new Quota(1 << 30, 1000, Quota.NONE.maxRetainedBytes());
  private static final LockRange ALL =
      new LockRange(0, 0, LockRange.Mode.EXCLUSIVE, 0, Long.MAX_VALUE);

  private final World world = World.with("cs1", "cs2", "cs3");
  private final MasterApi master = world.client;
  private final long validity = world.terms.grantorValidityNanos();

  @BeforeEach
  void createTree() {
    world.writeSmallFiles(List.of("/top/d/file", "/else/file"));
    world.get(mkdir(world, "/top/d/sub"));
    world.get(mkdir(world, "/top/other"));
    world.pass(2 * SECOND);
  }

  // ---------------------------------------------------------------- grants

  @Test
  void onlyOneSessionHoldsAnyPartOfATree() {
    DelegationHolder first = holder(1).holding("/top/d");
    DelegationHolder second = holder(2);

    assertThat(Stream.of("/", "/top", "/top/d", "/top/d/sub")).noneMatch(second::obtains);
    assertThat(second.obtains("/top/other")).isTrue();
    assertThat(first.recalls()).isEmpty();
  }

  @Test
  void aDelegationReplacesTheHoldersOwnBelowIt() {
    DelegationHolder holder = holder(1).holding("/top/d").holding("/top/other").holding("/top");

    var _ = master.stat(FILE);

    assertThat(holder.recalls()).containsExactly("/top");
  }

  @Test
  void filesQuotasAndSnapshotsAreNotDelegatedToOlderClients() {
    world.get(master.setQuota(world.request(), TOP, QUOTA));
    world.get(master.createSnapshot(world.request(), ELSE, "s"));

    assertThat(Stream.of("/missing", "/else/file", "/top", "/top/d", "/else", "/else/.snapshot/s"))
        .noneMatch(holder(1)::obtains);
  }

  @Test
  void holderMayNotCacheWhatHasAWriterOrIsBelowAQuota() {
    world.get(master.setQuota(world.request(), D, QUOTA));
    world.create("/top/other/open", 3);
    DelegationHolder holder = holder(1).holding("/top");

    assertThat(Stream.of("/top/d", "/top/d/sub", "/top/d/file", "/top/other/open", "/else"))
        .noneMatch(path -> holder.lookUp(path).leased());
    assertThat(holder.lookUp("/top/other").leased()).isTrue();
  }

  @Test
  void grantWaitsForTheSharedLeasesInTheTreeAndKeepsNewOnesOut() {
    Caching.Session reader = reader();
    assertThat(world.get(master.cacheLookup(reader, FILE, 0)).leased()).isTrue();

    var grant = master.delegate(holder(1).session.leases(), D);

    assertThat(world.get(master.renewCacheSession(reader, 0, Optional.empty())).revoked())
        .containsExactly(FILE);
    assertThat(world.get(master.cacheLookup(reader, D, 0)).leased()).isFalse();
    assertThat(grant).isNotDone();
    var _ = master.renewCacheSession(reader, 1, Optional.empty());
    assertThat(world.get(grant).leased()).isTrue();
  }

  @Test
  void nothingIsGrantedWhereAChangeIsBeingLogged() {
    DelegationHolder holder = holder(1);
    stopCommitting();
    var _ = mkdir(world, "/top/d/new");

    assertThat(holder.obtains("/top")).isFalse();
    assertThat(holder.obtains("/else")).isTrue();
  }

  @Test
  void aPreconditionOnADirectoryKeepsOutDelegationsButNoSharedLeases() {
    DelegationHolder holder = holder(1);
    Caching.Session reader = reader();
    FileId top = world.get(master.stat(TOP)).id();
    stopCommitting();
    SmallFiles.Change check =
        new PathChange.Require(top, Optional.empty(), Optional.empty()).at(TOP);
    var _ = master.writeFiles(world.request(), SmallFiles.Batch.of(List.of(check)));
    world.settle();

    assertThat(holder.obtains("/top")).isFalse();
    assertThat(world.get(master.cacheLookup(reader, FILE, 0)).leased()).isTrue();
    assertThat(
            world
                .get(master.cacheLookup(reader, Caching.settingsOf(TOP), Caching.SETTINGS))
                .leased())
        .isTrue();
  }

  @Test
  void nothingIsGrantedWhereTheLockOfACancelledRequestIsBeingLogged() {
    DelegationHolder holder = holder(1);
    RangeRequest request = lockRequest(world);
    stopCommitting();
    var lock = master.setRangeLock(request);
    world.settle();
    lock.cancel(false);
    world.settle();

    assertThat(holder.obtains("/top/d")).isFalse();
  }

  @Test
  void theOldestDelegationIsRecalledAtTheLimit() {
    DelegationHolder holder = holder(1);
    for (int i = 0; i <= Delegating.MAX_HELD; i++) {
      world.get(mkdir(world, "/n" + i));
      holder.holding("/n" + i);
    }

    assertThat(holder.recalls()).containsExactly("/n0");
  }

  // ---------------------------------------------------------------- recalls

  static Stream<Arguments> recalling() {
    return Stream.of(
        access("stat", w -> w.client.stat(FILE)),
        access("stat of the directory", w -> w.client.stat(D)),
        access("stat by id", w -> w.client.stat(FilePath.ofId(w.state.lookUp(FILE)))),
        access("stat of a delayed entry", w -> w.client.stat(D.child("delayed"))),
        access("list", w -> w.client.list(D, "", 10)),
        access("list of the parent", w -> w.client.list(TOP, "", 10)),
        access("layout", w -> w.client.layout(FILE, 0, 1)),
        access("isFileClosed", w -> w.client.isFileClosed(FILE)),
        access("checkAccess", w -> w.client.checkAccess(FILE, 4)),
        access("checkDelete", w -> w.client.checkDelete(TOP)),
        access("usage", w -> w.client.usage(FilePath.ROOT)),
        access("quota", w -> w.client.quota(D)),
        access("trash", w -> w.client.listTrash(0)),
        access("emptyTrash", w -> w.client.emptyTrash(w.request(), 0)),
        access("listSnapshots", w -> w.client.listSnapshots(D.child("delayed"), false, "", 10)),
        access("fsck", w -> w.operator.check(D.child("delayed"), "", 10)),
        access("cached lookup", w -> w.client.cacheLookup(reader(w), FILE, 1)),
        access("cached listing", w -> w.client.cacheList(reader(w), D, "", 10)),
        access("mkdir", w -> mkdir(w, "/top/d/delayed/new")),
        access("mkdir of an existing directory", w -> mkdir(w, "/top/d/sub")),
        access("delete", w -> w.client.delete(w.request(), FILE, false, false)),
        access("delete of an ancestor", w -> w.client.delete(w.request(), TOP, true, false)),
        access("rename out", w -> w.client.rename(w.request(), FILE, path("/out"), false)),
        access("rename in", w -> w.client.rename(w.request(), ELSE, D.child("in"), false)),
        access("rename of an ancestor", w -> w.client.rename(w.request(), TOP, path("/t"), false)),
        access("chmod of an ancestor", w -> w.client.setAttributes(w.request(), TOP, mode(0700))),
        access(
            "chown of an ancestor",
            w -> w.client.setOwner(w.request(), TOP, Optional.of("ann"), Optional.empty())),
        access("quota on an ancestor", w -> w.client.setQuota(w.request(), TOP, QUOTA)),
        access("open", w -> w.client.openForWrite(w.request(), FILE, 0)),
        access("exclusive open", w -> w.client.openExclusive(w.request(), FILE)),
        access("recoverLease", w -> w.client.recoverLease(w.request(), FILE)),
        access("concat", w -> w.client.concat(w.request(), path("/else/file"), List.of(FILE))),
        access("condition in a batch", w -> require(w, FILE)),
        access("range lock", w -> w.client.setRangeLock(lockRequest(w))),
        access("test of a range lock", DelegationScenariosTest::testLock),
        access("snapshot", w -> w.client.createSnapshot(w.request(), TOP, "s")),
        access("clone from", w -> w.client.cloneTree(w.request(), D, path("/c"), CloneMode.CREATE)),
        access(
            "clone into",
            w -> w.client.cloneTree(w.request(), ELSE, D.child("c"), CloneMode.CREATE)));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("recalling")
  void accessWaitsUntilTheHolderHasFlushedAndReturnedTheTree(
      String name, Function<World, CompletableFuture<?>> access) {
    DelegationHolder holder = holder(1).holding("/top/d");

    CompletableFuture<?> reply = access.apply(world);

    assertThat(holder.recalls()).containsExactly("/top/d");
    assertThat(holder.flush(holder.mkdir("/top/d/delayed"))).containsExactly("OK");
    assertThat(reply).isNotDone();
    holder.giveBack();
    world.pass(2 * SECOND);
    assertThat(reply).isCompleted();
  }

  static Stream<Arguments> independent() {
    return Stream.of(
        access("stat of the parent", w -> w.client.stat(TOP)),
        access("list further up", w -> w.client.list(FilePath.ROOT, "", 10)),
        access("mkdir of a longer name", w -> mkdir(w, "/top/d2")),
        access("snapshot elsewhere", w -> w.client.createSnapshot(w.request(), ELSE, "s")));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("independent")
  void accessElsewhereRecallsNothing(String name, Function<World, CompletableFuture<?>> access) {
    DelegationHolder holder = holder(1).holding("/top/d");

    CompletableFuture<?> reply = access.apply(world);

    assertThat(holder.recalls()).isEmpty();
    assertThat(reply).isCompleted();
  }

  @Test
  void snapshotHasTheDelayedChanges() {
    DelegationHolder holder = holder(1).holding("/top/d");
    var snapshot = master.createSnapshot(world.request(), TOP, "s");
    world.settle();

    holder.flush(holder.mkdir("/top/d/delayed"));
    holder.giveBack();

    world.get(snapshot);
    assertThat(world.state.exists(path("/top/.snapshot/s/d/delayed"))).isTrue();
  }

  @Test
  void cloneDoesNotPauseItsSourceWhileItRecallsItsTarget() {
    DelegationHolder holder = holder(1).holding("/top/d");
    var _ = master.cloneTree(world.request(), ELSE, D.child("c"), CloneMode.CREATE);
    world.settle();

    var earlier = master.mkdir(holder.request(), ELSE.child("before the flush"), false, 0755);

    world.settle();
    assertThat(earlier).isCompleted();
  }

  @Test
  void holdersOwnWritersAndLocksRecallNothing() {
    DelegationHolder holder = holder(1).holding("/top/d");
    RequestId spare = new RequestId(new ClientId(holder.client.high(), 99), 1, 1, 0);

    world.get(master.openForWrite(spare, FILE, 0));
    world.get(master.setDelegatedRangeLock(holder.id(), lockRequest(world)));

    assertThat(holder.recalls()).isEmpty();
  }

  @Test
  void lockThatTheHolderSendsDuringARecallComesFirst() {
    DelegationHolder holder = holder(1).holding("/top/d");
    var other = master.setRangeLock(lockRequest(world));
    world.settle();

    assertThat(world.get(master.setDelegatedRangeLock(holder.id(), lockRequest(world)))).isEmpty();
    holder.giveBack();

    assertThat(world.get(other)).contains(ALL);
  }

  @Test
  void requestsThatWaitForAHolderDoNotCrowdOutItsFlush() {
    world.checksInvariant = false;
    DelegationHolder holder = holder(1).holding("/top/d");
    RangeRequest lock = lockRequest(world);
    List<CompletableFuture<?>> waiting = new ArrayList<>();
    for (int i = 0; i < world.settings.limits().maxPending(); i++) {
      waiting.add(mkdir(world, "/top/d/" + i));
      world.settle();
    }
    assertThat(world.refusal(mkdir(world, "/top/d/more"))).isEqualTo(ErrorCode.BUSY);
    assertThat(world.refusal(master.stat(FILE))).isEqualTo(ErrorCode.BUSY);

    assertThat(holder.flush(holder.mkdir("/top/d/delayed"))).containsExactly("OK");
    assertThat(world.get(master.setDelegatedRangeLock(holder.id(), lock))).isEmpty();
    holder.giveBack();

    assertThat(waiting).allMatch(CompletableFuture::isDone);
  }

  @Test
  void flushByTheIdOfANewDirectoryDoesNotWaitForReadersOfTheRoot() {
    assertThat(world.get(master.cacheLookup(reader(), FilePath.ROOT, 0)).leased()).isTrue();
    DelegationHolder holder = holder(1).holding("/top/d");
    Delegating.Step parent = holder.mkdir("/top/d/a");
    FilePath child = FilePath.ofId(parent.created().orElseThrow().id()).child("b");

    assertThat(holder.flush(parent, holder.mkdir(child.text()))).containsExactly("OK", "OK");
    assertThat(world.state.exists(path("/top/d/a/b"))).isTrue();
  }

  // ---------------------------------------------------------------- expiry

  @Test
  void silentHolderIsFencedAfterItsTimeAndNeverBefore() {
    DelegationHolder holder = holder(1).holding("/top/d");
    CompletableFuture<FileStatus> stat = master.stat(FILE);

    world.pass(validity - MILLIS);
    assertThat(stat).isNotDone();
    assertThat(holder.flush(holder.mkdir("/top/d/in time"))).containsExactly("OK");
    world.pass(MILLIS);

    assertThat(stat).isCompleted();
    assertThat(holder.flush(holder.mkdir("/top/d/late"))).containsExactly("FENCED");
    assertThat(world.refusal(master.setDelegatedRangeLock(holder.id(), lockRequest(world))))
        .isEqualTo(ErrorCode.FENCED);
    assertThat(world.get(holder.renew()).ended()).isTrue();
  }

  @Test
  void fencedBatchRecallsNothingFromTheNextHolder() {
    DelegationHolder former = holder(1).holding("/top/d");
    world.pass(validity);
    DelegationHolder next = holder(2).holding("/top/d");

    assertThat(former.flush(former.mkdir("/top/d/late"))).containsExactly("FENCED");
    assertThat(next.recalls()).isEmpty();
  }

  @Test
  void expiredDelegationBlocksUntilItsEndIsLogged() {
    DelegationHolder holder = holder(1).holding("/top/d");
    CompletableFuture<FileStatus> stat = master.stat(D.child("delayed"));
    world.pass(validity - MILLIS);
    stopCommitting();
    var _ = holder.send(holder.mkdir("/top/d/delayed"));

    world.pass(SECOND);
    assertThat(stat).isNotDone();
    world.log.regainQuorum();

    assertThat(world.get(stat).folder()).isTrue();
  }

  @Test
  void renewalsExtendARecalledSessionUpToALimit() {
    DelegationHolder holder = holder(1).holding("/top/d");
    var _ = master.stat(FILE);

    assertFencedOnlyAfter(holder, CacheLeaseTable.MAX_RETURN_NANOS);
  }

  @Test
  void renewalsExtendAnInheritedSessionUpToALimit() {
    DelegationHolder holder = holder(1).holding("/top/d");
    failOver();

    assertFencedOnlyAfter(holder, CacheLeaseTable.MAX_INHERITED_RETURN_NANOS);
  }

  private void assertFencedOnlyAfter(DelegationHolder holder, long limitNanos) {
    renewFor(holder, limitNanos);
    assertThat(holder.flush(holder.mkdir("/top/d/in time"))).containsExactly("OK");

    renewFor(holder, validity);
    assertThat(holder.flush(holder.mkdir("/top/d/late"))).containsExactly("FENCED");
    assertThat(world.get(master.stat(FILE)).lengthBytes()).isOne();
  }

  private void renewFor(DelegationHolder holder, long nanos) {
    for (long end = world.now + nanos; world.now < end; world.pass(SECOND)) {
      world.get(holder.renew());
    }
  }

  @Test
  void holderThatFallsSilentDuringItsFlushExpiresInTheUsualTime() {
    DelegationHolder holder = holder(1).holding("/top/d");
    var _ = master.stat(FILE);
    renewFor(holder, 2 * validity);

    CompletableFuture<FileStatus> stat = master.stat(FILE);
    world.pass(validity - SECOND);

    assertThat(stat).isCompleted();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("recalling")
  void accessThatWaitsForASlowFlushIsToldToAskAgain(
      String name, Function<World, CompletableFuture<?>> access) {
    DelegationHolder holder = holder(1).holding("/top/d");
    CompletableFuture<?> reply = access.apply(world);

    renewFor(holder, validity);

    assertThat(reply.exceptionNow())
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            failure -> assertThat(failure.reason()).isEqualTo(ErrorReason.WAITING_FOR_DELEGATION));
    holder.giveBack();
    assertThat(holder.obtains("/top/d")).as("nothing is left pending").isTrue();
  }

  @Test
  void pauseOfTheMasterCostsAHolderNothing() {
    DelegationHolder holder = holder(1).holding("/top/d");

    world.stall(3 * validity);
    world.pass(100 * MILLIS);

    assertThat(holder.flush(holder.mkdir("/top/d/delayed"))).containsExactly("OK");
    CompletableFuture<FileStatus> stat = master.stat(FILE);
    world.pass(validity);
    assertThat(stat).isCompleted();
  }

  // ---------------------------------------------------------------- failover and restore

  @Test
  void newLeaderAcceptsTheFlushAndDelaysAllElseUntilTheSessionIsClosed() {
    DelegationHolder holder = holder(1).holding("/top/d");
    failOver();
    List<CompletableFuture<?>> waiting =
        List.of(
            master.stat(D.child("delayed")),
            mkdir(world, "/else/new"),
            master.setRangeLock(lockRequest(world)));

    assertThat(world.get(holder.renew()).ended()).isTrue();
    assertThat(holder(2).obtains("/else")).isFalse();
    assertThat(holder.flush(holder.mkdir("/top/d/delayed"))).containsExactly("OK");
    assertThat(world.get(master.setDelegatedRangeLock(holder.id(), lockRequest(world)))).isEmpty();
    assertThat(waiting).noneMatch(CompletableFuture::isDone);

    holder.close();
    waiting.forEach(reply -> assertThat(reply).isCompleted());
  }

  @Test
  void holdersDoNotWaitForEachOtherToFlushAtANewLeader() {
    DelegationHolder first = holder(1).holding("/top/d");
    DelegationHolder second = holder(2).holding("/else");
    failOver();

    assertThat(second.flush(second.mkdir("/else/delayed"))).containsExactly("OK");
    assertThat(first.flush(first.mkdir("/top/d/delayed"))).containsExactly("OK");
  }

  @Test
  void holdersWriterDoesNotWaitForItsOwnSessionAtANewLeader() {
    DelegationHolder holder = holder(1).holding("/top/d");
    failOver();

    world.get(master.openForWrite(holder.request(), FILE, 0));

    assertThat(holder.flush(holder.mkdir("/top/d/delayed"))).containsExactly("OK");
  }

  @Test
  void sharedSessionOfAnEarlierLeaderCannotLockWithoutARecall() {
    holder(1).holding("/top/d");
    Caching.Session shared = reader();
    failOver();

    assertThat(world.refusal(master.setDelegatedRangeLock(shared.id(), lockRequest(world))))
        .isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void newLeaderGivesASilentHolderItsWholeTime() {
    DelegationHolder holder = holder(1).holding("/top/d");
    world.pass(validity - SECOND);
    failOver();
    CompletableFuture<FileStatus> stat = master.stat(FILE);

    world.pass(validity - MILLIS);
    assertThat(stat).isNotDone();
    world.pass(MILLIS);

    assertThat(stat).isCompleted();
    assertThat(holder.flush(holder.mkdir("/top/d/late"))).containsExactly("FENCED");
  }

  @Test
  void restoredMasterAnswersLookupsAndFencesTheHoldersInItsBackup() {
    DelegationHolder holder = holder(1).holding("/top/d");
    world.log.follow(new Operation.MarkRestored());
    failOver();

    assertThat(world.get(master.stat(FILE)).lengthBytes()).isOne();
    world.pass(validity);
    world.get(world.operator.raiseGeneration());

    assertThat(holder.flush(holder.mkdir("/top/d/late"))).containsExactly("FENCED");
  }

  private DelegationHolder holder(long number) {
    return new DelegationHolder(world, number);
  }

  private void failOver() {
    world.log.lead();
    world.settle();
  }

  /** Entries stay in the log's queue, while the master goes on answering. */
  private void stopCommitting() {
    world.log.loseQuorum();
    world.log.alone = true;
  }

  private Caching.Session reader() {
    return reader(world);
  }

  private static Caching.Session reader(World world) {
    return world.get(world.client.openCacheSession(new ClientId(9, 9), "reader", 100));
  }

  private static Arguments access(String name, Function<World, CompletableFuture<?>> access) {
    return arguments(name, access);
  }

  private static CompletableFuture<FileStatus> mkdir(World world, String path) {
    // Each has its own client, so that many may be unanswered.
    RequestId next = world.request();
    var id = new RequestId(new ClientId(8, next.sequence()), 1, 1, next.newestForgetting());
    return world.client.mkdir(id, path(path), true, 0755);
  }

  private static CompletableFuture<?> require(World world, FilePath path) {
    var same = new PathChange.Require(world.state.lookUp(path), Optional.empty(), Optional.empty());
    return world.client.writeFiles(
        world.request(), new SmallFiles.Batch(List.of(same.at(path)), List.of(), false));
  }

  private static RangeRequest lockRequest(World world) {
    FileId file = world.state.lookUp(FILE);
    var session =
        world.get(world.client.openLockSession("test", 600 * SECOND, false, Optional.empty()));
    return new RangeRequest(new ClaimId(session, 1), Delegating.lockName("fcntl", file), ALL);
  }

  private static CompletableFuture<?> testLock(World world) {
    RangeRequest request = lockRequest(world);
    return world.client.testRangeLock(request.claim().session(), request.name(), ALL, 0);
  }

  private static MasterApi.Attributes mode(int mode) {
    return new MasterApi.Attributes(Optional.empty(), Optional.of(mode), Optional.empty());
  }

  private static FilePath path(String text) {
    return new FilePath(text);
  }
}
