package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ChangeSchedule.Mode;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.snapshot.table.ScheduleTable;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The logged rules for schedules: tiers, replacements, shares, moves and long paths. */
class ScheduleStateTest {
  private static final long HOUR = 3_600_000;
  private static final long DAY = 24 * HOUR;
  private static final long START = 20_000 * DAY;
  private static final SnapshotSchedule HOURLY = new SnapshotSchedule(HOUR, 2 * DAY);
  private static final SnapshotSchedule DAILY = new SnapshotSchedule(DAY, 5 * DAY);
  private static final SnapshotTiers BOTH = SnapshotTiers.of(HOURLY, DAILY);

  /** Has 4,088 bytes. */
  private static final String LONG_PATH =
      "/a/private" + ("/" + "x".repeat(239)).repeat(16) + "/" + "y".repeat(237);

  private final StateClient admin = StateClient.admin();
  private final StateClient alice = admin.user("alice");
  private final StateClient bob = admin.user("bob");
  private final MetadataState state = admin.state;

  @BeforeEach
  void createDirectory() {
    raise(3);
    ok(admin.chmod("/", 0777), alice.mkdir("/a", 0777));
  }

  @Test
  void aSnapshotIsKeptForItsLongestTier() throws IOException {
    raise(4);
    ok(set(alice, BOTH, Mode.REPLACE));
    runHours(0, 7 * 24 + 1);

    assertThat(hours()).hasSize(48 + 3).startsWith(72L, 96L, 120L, 121L);
    assertThat(expire(72, START + 8 * DAY - 1)).isEqualTo("INVALID_ARGUMENT");
    FileId id = admin.stat("/a").id();
    ScheduleTable loaded = reloaded().snapshots().schedules();
    assertThat(
            loaded
                .expired(id, _ -> START + 8 * DAY - 1, _ -> Long.MAX_VALUE)
                .orElseThrow()
                .snapshot()
                .name())
        .isEqualTo("121");
    assertThat(
            loaded
                .expired(id, _ -> START + 8 * DAY, _ -> Long.MAX_VALUE)
                .orElseThrow()
                .snapshot()
                .name())
        .isEqualTo("72");
  }

  @Test
  void aReplacementShortensNoLifeUnlessItSaysSo() {
    ok(setOne(alice, HOURLY));
    runHours(0, 3);
    raise(4);
    var brief = new SnapshotSchedule(HOUR, HOUR);
    ok(setOne(alice, brief));
    runHours(3, 6);
    assertThat(hours()).containsExactly(0L, 1L, 2L, 5L);

    ok(set(alice, SnapshotTiers.of(brief), Mode.SHORTEN));
    runHours(6, 7);
    assertThat(hours()).containsExactly(6L);
  }

  @Test
  void belowLevelFourAReplacementStillAppliesToExistingSnapshots() {
    ok(setOne(alice, HOURLY));
    runHours(0, 3);
    assertThat(set(alice, BOTH, Mode.REPLACE)).isEqualTo("INVALID_ARGUMENT");
    ok(setOne(alice, new SnapshotSchedule(HOUR, HOUR)));
    runHours(3, 4);
    assertThat(hours()).containsExactly(3L);
  }

  @Test
  void anAddedTierAdoptsTheFirstSnapshotOfEachOfItsIntervals() {
    raise(4);
    ok(setOne(alice, HOURLY));
    runHours(5, 30);
    ok(set(alice, BOTH, Mode.REPLACE));
    runHours(100, 101);
    assertThat(hours()).containsExactly(5L, 24L, 100L);
  }

  @Test
  void theScheduleOfTheRootIsListed() {
    raise(4);
    ok(lock(admin, "/"));
    assertThat(state.snapshots().scheduleReads().list(admin.access(), path("/"))).hasSize(1);
  }

  @Test
  void aClientThatKnowsNoTiersCannotDropOne() {
    raise(4);
    ok(set(alice, BOTH, Mode.REPLACE));
    assertThat(setOne(alice, HOURLY)).isEqualTo("INVALID_ARGUMENT");
    ok(setOne(alice, new SnapshotSchedule(HOUR, 5 * DAY)));
  }

  @Test
  void aLockedScheduleKeepsEveryTierAndLocksEachSnapshotForItsOwn() {
    raise(4);
    ok(lock(admin, "/a"));
    assertThat(
            List.of(
                set(admin, SnapshotTiers.of(HOURLY), Mode.REPLACE),
                set(admin, SnapshotTiers.of(DAILY), Mode.REPLACE),
                set(
                    admin,
                    SnapshotTiers.of(HOURLY, new SnapshotSchedule(DAY, 4 * DAY)),
                    Mode.REPLACE),
                set(admin, BOTH, Mode.SHORTEN),
                setOne(admin, DAILY)))
        .containsOnly("PERMISSION");
    ok(set(alice, SnapshotTiers.of(HOURLY, new SnapshotSchedule(DAY, 6 * DAY)), Mode.REPLACE));
    assertThat(state.snapshots().scheduleOwner(path("/a"))).isEmpty();

    runHours(0, 2);
    assertThat(state.snapshots().list(admin.access(), path("/a"), false, "", 9))
        .extracting(one -> one.lockedMillis())
        .containsExactly(6 * DAY, 2 * DAY);
  }

  @Test
  void usersShareTheSchedulesAndLeaveSomeToAdministrators() {
    raise(4);
    // The limit is 64, so a user may have 8, or 4 once there are 48, and all users 56.
    List<Integer> granted = new ArrayList<>();
    for (int i = 0; i < 9; i++) {
      granted.add(scheduleAll(admin.user("u" + i)));
    }
    assertThat(granted).containsExactly(8, 8, 8, 8, 8, 8, 4, 4, 0);
    assertThat(scheduleAll(admin)).isEqualTo(8);
  }

  @Test
  void aMoveIsReportedUntilSomeoneEntitledAcknowledgesIt() throws IOException {
    ok(admin.mkdir("/p/d", 0755), admin.chown("/p/d", "alice", "alice"));
    ok(admin.run(call -> new Operation.LockSchedule(call, path("/p/d"), DAILY, DAY)));
    raise(4);
    FileId id = admin.stat("/p/d").id();
    assertThat(state.snapshots().scheduleReads().hasMoved(id)).isFalse();

    ok(
        admin.rename("/p", "/q"),
        lock(alice, "/q/d"),
        admin.mkdir("/p/d", 0755),
        admin.chmod("/p", 0700));
    assertThat(reloaded().snapshots().scheduleReads().hasMoved(id)).isTrue();
    var reads = state.snapshots().scheduleReads();
    assertThat(reads.list(admin.access(), path("/q")).getFirst().formerPath())
        .contains(path("/p/d"));
    assertThat(reads.list(bob.access(), path("/q")).getFirst().formerPath()).isEmpty();

    assertThat(alice.run(call -> new Operation.AcknowledgeScheduleMove(call, path("/q/d"))))
        .isEqualTo("PERMISSION");
    ok(admin.run(call -> new Operation.AcknowledgeScheduleMove(call, path("/q/d"))));
    assertThat(reads.hasMoved(id)).isFalse();
  }

  @Test
  void anEquallyStrongScheduleAtTheFormerPathEndsTheWarning() {
    raise(4);
    ok(lock(alice, "/a"), alice.rename("/a", "/b"), alice.mkdir("/a", 0755), setOne(alice, HOURLY));
    FileId id = admin.stat("/b").id();
    assertThat(state.snapshots().scheduleReads().hasMoved(id)).isTrue();
    ok(lock(alice, "/a"));
    assertThat(state.snapshots().scheduleReads().hasMoved(id)).isFalse();
  }

  @Test
  void noNewPathIsTooLongForASchedule() {
    raise(4);
    String longest = LONG_PATH.substring(0, 4_064);
    ok(
        setOne(alice, HOURLY),
        bob.mkdir(longest, 0755),
        bob.mkdir("/b" + LONG_PATH.substring(2), 0755));
    assertThat(
            List.of(
                bob.mkdir(longest + "y", 0755),
                bob.rename("/b", "/a/b"),
                bob.copy(CopyTree.Kind.CLONE, "/b", "/a/b"),
                alice.rename("/a", "/aa")))
        .containsOnly("INVALID_PATH");
    ok(admin.snapshot("/a", "auto-20270101T000000Z"));
  }

  @Test
  void anOlderLongPathIsNamedOnlyAsFarAsTheCallerMayList() {
    ok(setOne(alice, HOURLY), bob.mkdir(LONG_PATH, 0755), bob.chmod("/a/private", 0700));
    raise(4);
    assertThat(refusalOfSnapshot(admin)).endsWith("shorten or delete " + LONG_PATH);
    assertThat(refusalOfSnapshot(alice)).endsWith("the longest paths in /a/private");
    ok(bob.rename(LONG_PATH, "/a/short"), alice.snapshot("/a", "s"));
  }

  private static String refusalOfSnapshot(StateClient client) {
    OperationResult result =
        client.apply(call ->
            new CopyTree(call, CopyTree.Kind.SNAPSHOT, path("/a"), path("/a/.snapshot/s"), 100, 0));
    return ((OperationResult.Rejected) result).message();
  }

  private static int scheduleAll(StateClient client) {
    for (int count = 0; ; count++) {
      String directory = "/" + client.identity.orElseThrow().name() + "-" + count;
      ok(client.mkdir(directory, 0755));
      String result = lock(client, directory);
      if (!result.equals("OK")) {
        assertThat(result).isEqualTo("QUOTA_EXCEEDED");
        return count;
      }
    }
  }

  private void raise(int level) {
    ok(admin.run(_ -> new Operation.RaiseFeatureLevel(new FeatureLevel(level))));
  }

  private static String set(StateClient client, SnapshotTiers tiers, Mode mode) {
    return client.run(call ->
        new Operation.ChangeSchedule(call, path("/a"), tiers, OptionalLong.empty(), mode, 2_048));
  }

  private static String lock(StateClient client, String directory) {
    return client.run(call ->
        new Operation.ChangeSchedule(
            call, path(directory), BOTH, OptionalLong.of(30 * DAY), Mode.REPLACE, 2_048));
  }

  private static String setOne(StateClient client, SnapshotSchedule schedule) {
    return client.run(
        call -> new Operation.SetSnapshotSchedule(call, path("/a"), Optional.of(schedule)));
  }

  /** Takes a snapshot in each of these hours, named after it, and expires all that may expire. */
  private void runHours(long from, long to) {
    for (long hour = from; hour < to; hour++) {
      long now = START + hour * HOUR;
      var target = path("/a/.snapshot/" + hour);
      ok(
          admin.run(call ->
              new CopyTree(call, CopyTree.Kind.SCHEDULED_SNAPSHOT, path("/a"), target, 100, now)));
      hours().forEach(taken -> expire(taken, now));
    }
  }

  private String expire(long hour, long millis) {
    return admin.run(_ -> new Operation.ExpireSnapshot(path("/a/.snapshot/" + hour), millis));
  }

  private List<Long> hours() {
    return state.snapshots().list(admin.access(), path("/a"), false, "", 999).stream()
        .map(one -> Long.valueOf(one.name()))
        .sorted()
        .toList();
  }

  private MetadataState reloaded() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Checkpoint.write(state, out);
    MetadataState loaded = Checkpoint.read(new ByteArrayInputStream(out.toByteArray()));
    loaded.invariant();
    return loaded;
  }
}
