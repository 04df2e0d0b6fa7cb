package io.leasefs.master.leader;

import static io.leasefs.common.model.RetentionMode.COMPLIANCE;
import static io.leasefs.common.model.RetentionMode.GOVERNANCE;
import static io.leasefs.master.leader.World.SECOND;
import static java.util.Optional.empty;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.master.term.ObjectLockLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader's part of object lock: its clock and its settings. */
class ObjectLocksTest {
  private static final FilePath BUCKET = FilePath.parse("/b");
  private static final FilePath KEY = BUCKET.child("key");
  private static final long DAY_MILLIS = 86_400_000;

  private final World world = World.with("cs1", "cs2", "cs3");

  @BeforeEach
  void createBucket() {
    world.get(world.client.mkdir(world.request(), BUCKET, true, 0777));
    world.get(send(enableLock(empty())));
    world.writeSmallFiles(List.of(KEY.text()));
  }

  @ParameterizedTest
  @ValueSource(longs = {400 * DAY_MILLIS, -400 * DAY_MILLIS})
  void aJumpOfTheWallClockChangesNoDeadline(long jumpMillis) {
    world.get(send(retain(COMPLIANCE, 20_000)));
    world.wallErrorMillis = jumpMillis;

    world.pass(20 * SECOND);
    assertThat(isLocked()).isTrue();
    world.pass(3 * SECOND);
    assertThat(isLocked()).isFalse();
  }

  @Test
  void aLeaderWhoseClockIsAheadGoesByTheClientsClock() {
    SmallFiles.Change request = retain(COMPLIANCE, 20_000);
    world.wallErrorMillis = DAY_MILLIS;
    world.get(send(request));

    world.pass(20 * SECOND);
    assertThat(isLocked()).isTrue();
    world.pass(3 * SECOND);
    assertThat(isLocked()).isFalse();
  }

  @Test
  void aFailoverAndAPauseOnlyLengthenARetention() {
    world.get(send(retain(COMPLIANCE, 50_000)));
    world.pass(25 * SECOND);
    world.log.lead();
    world.pass(5 * SECOND);
    world.stall(3600 * SECOND);

    world.pass(15 * SECOND);
    assertThat(isLocked()).isTrue();
    world.pass(18 * SECOND);
    assertThat(isLocked()).isFalse();
  }

  @Test
  void theLongestComplianceRetentionHoldsOnEveryWayToAskForOne() {
    var tooLong = new DefaultRetention(COMPLIANCE, 91, DefaultRetention.Unit.DAYS);

    assertNotAllowed(send(enableLock(Optional.of(tooLong))));
    assertNotAllowed(send(retain(COMPLIANCE, 91 * DAY_MILLIS)));
    PublishOptions options = locking(91 * DAY_MILLIS);
    withLock(options).forEach(change -> assertNotAllowed(send(change)));
    var to = Optional.of(new MasterApi.Publication(KEY, true, empty(), options));
    assertNotAllowed(
        world.client.close(world.request(), world.state.lookUp(KEY), 1, empty(), to, false));
    assertThat(world.state.stat(KEY).objectLock()).isEqualTo(ObjectLock.NONE);

    world.get(send(retain(GOVERNANCE, 900 * DAY_MILLIS)));
    assertThat(isLocked()).isTrue();
  }

  @Test
  void aDateMayExceedTheLongestRetentionByTheErrorOfAClock() {
    assertNotAllowed(send(retain(COMPLIANCE, 90 * DAY_MILLIS + 16 * 60_000)));
    world.get(send(retain(COMPLIANCE, 90 * DAY_MILLIS + 14 * 60_000)));
    assertThat(isLocked()).isTrue();
  }

  @Test
  void onlyListedUsersMayLock() {
    var ann = new Identity("ann", Role.USER, List.of("backup"));
    for (SmallFiles.Change change :
        List.of(
            enableLock(empty()),
            retain(GOVERNANCE, 9_000),
            new PathChange.SetLegalHold(empty(), false).at(KEY),
            withLock(locking(9_000)).getFirst())) {
      var request = new RequestId(new ClientId(7, change.hashCode()), 1, 1, 0);
      var batch = new SmallFiles.Batch(List.of(change), List.of(), false);
      assertNotAllowed(
          Caller.callAs(Optional.of(ann), empty(), () -> world.client.writeFiles(request, batch)));
    }

    assertThat(List.of("ann", "bob, @backup", "backup", "@ann", ""))
        .filteredOn(text ->
            new ObjectLockLimits(ObjectLockLimits.parseUsers(text), Duration.ZERO).allows(ann))
        .containsExactly("ann", "bob, @backup");
    assertThatThrownBy(() -> ObjectLockLimits.parseUsers("ann bob"))
        .hasMessageContaining("ann bob");
  }

  @Test
  void aLockWaitsForTheSealOfAFileThatWasJustClosed() {
    MasterApi.OpenFile open = world.create("/b/new", 3);
    world.pass(SECOND);
    var primary =
        world.server(
            world
                .chunk(open.last().orElseThrow().handle())
                .active()
                .primary()
                .orElseThrow()
                .name());
    primary.dropsResponses = true;
    world.get(
        world.client.close(
            world.request(), open.status().id(), open.openNumber(), empty(), empty(), false));

    var held = send(new PathChange.SetLegalHold(empty(), true).at(open.status().path()));
    world.settle();
    assertThat(held).isNotDone();
    primary.dropsResponses = false;
    world.pass(2 * SECOND);

    assertThat(world.get(held).outcomes().getFirst()).isInstanceOf(SmallFiles.Succeeded.class);
    assertThat(world.state.stat(open.status().path()).objectLock().legalHold()).isTrue();
  }

  @Test
  void aLockWaitsUntilNoClientCachesTheStatusWithoutIt() {
    for (SmallFiles.Change change :
        List.of(retain(GOVERNANCE, 9_000), new PathChange.SetLegalHold(empty(), true).at(KEY))) {
      world.pass(3 * SECOND);
      var reader = world.get(world.client.openCacheSession(new ClientId(9, 9), "reader", 10));
      assertThat(world.get(world.client.cacheLookup(reader, KEY, 0)).leased()).isTrue();

      var locked = send(change);
      world.settle();

      assertThat(locked).isNotDone();
      world.get(world.client.closeCacheSession(reader));
      assertThat(locked).isCompleted();
    }
  }

  @Test
  void versioningRecallsADelegationForGood() {
    FilePath other = FilePath.parse("/other");
    world.get(world.client.mkdir(world.request(), other.child("d"), true, 0777));
    var mount = new DelegationHolder(world, 7).holding("/other/d");

    var enabled =
        send(
            new PathChange.SetVersioning(Optional.of(Versioning.State.ENABLED), false, empty())
                .at(other));
    world.settle();

    assertThat(enabled).isNotDone();
    mount.giveBack();
    assertThat(enabled).isCompleted();
    assertThat(new DelegationHolder(world, 8).obtains("/other/d")).isFalse();
  }

  private List<SmallFiles.Change> withLock(PublishOptions options) {
    var file = new SmallFiles.Create(KEY, true, 3, 0, Durability.REPLICATED, 0644);
    var publish = new PathChange.Publish(BUCKET.child("moved"), true, options);
    var to = Optional.of(new MasterApi.Publication(KEY, true, empty(), options));
    return List.of(
        new SmallFiles.Put(file, empty(), true, empty(), options),
        new SmallFiles.Close(
            world.state.lookUp(KEY), 1, empty(), to, /* exclusive= */ false, Optional.empty()),
        new ChangeGroup(List.of(publish.at(KEY))),
        new PathChange.Whiteout(publish, empty()).at(KEY));
  }

  private PublishOptions locking(long millis) {
    var retention = new Retention(COMPLIANCE, Instant.ofEpochMilli(now() + millis));
    return PublishOptions.NONE.withLock(new ObjectLock(Optional.of(retention), false), now());
  }

  private static SmallFiles.Change enableLock(Optional<DefaultRetention> defaults) {
    var enabled = Optional.of(Versioning.State.ENABLED);
    return new PathChange.SetVersioning(enabled, true, Optional.of(defaults)).at(BUCKET);
  }

  private SmallFiles.Change retain(RetentionMode mode, long millis) {
    var retention = new Retention(mode, Instant.ofEpochMilli(now() + millis));
    return new PathChange.SetRetention(empty(), Optional.of(retention), now(), false).at(KEY);
  }

  private long now() {
    return world.trueWallMillis();
  }

  private boolean isLocked() {
    var lower = new PathChange.SetAttributes(Optional.of(2), empty(), empty());
    return world.get(send(lower.at(KEY))).outcomes().getFirst() instanceof SmallFiles.Failed failed
        && failed.reason() == ErrorReason.OBJECT_LOCKED;
  }

  private CompletableFuture<SmallFiles.BatchResult> send(SmallFiles.Change change) {
    return world.client.writeFiles(
        world.request(), new SmallFiles.Batch(List.of(change), List.of(), false));
  }

  private void assertNotAllowed(CompletableFuture<?> request) {
    assertThatThrownBy(() -> world.get(request))
        .rootCause()
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            refusal -> {
              assertThat(refusal.code()).isEqualTo(ErrorCode.PERMISSION);
              assertThat(refusal.reason()).isEqualTo(ErrorReason.LOCK_NOT_ALLOWED);
            });
  }
}
