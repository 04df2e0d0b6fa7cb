package io.leasefs.master.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ChangeSchedule;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.state.snapshot.SnapshotShares;
import io.leasefs.master.state.snapshot.table.ScheduleTable;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A thousand homes keep two days of hourly and a month of daily snapshots in a heap of 1 GiB. */
@Tag("slow")
class ManySchedulesTest {
  private static final int HOMES = 1_000;
  private static final int ROUND_LIMIT = 256;
  private static final long HOUR = 3_600_000;
  private static final long DAY = 24 * HOUR;
  private static final long START = 20_000 * DAY;
  private static final SnapshotShares SHARES = SnapshotShares.forHeap(1L << 30);
  private static final SnapshotTiers TIERS =
      SnapshotTiers.of(new SnapshotSchedule(HOUR, 2 * DAY), new SnapshotSchedule(DAY, 30 * DAY));

  private final StateClient admin = StateClient.admin();
  private final MetadataState state = admin.state;
  private final ScheduleTable table = state.snapshots().schedules();
  private final ScheduleTable.Cursor cursor = new ScheduleTable.Cursor();
  private long sequence;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void allSnapshotsFitAndAreTakenInAFewRounds(boolean byUsers) {
    apply(new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST));
    StateClient.ok(admin.chmod("/", 0777));
    for (int i = 0; i < HOMES; i++) {
      StateClient user = admin.user("u" + i);
      FilePath home = FilePath.ROOT.child("u" + i);
      apply(new Operation.ChangePath(call(user), home, new PathChange.Mkdir(false, 0700), START));
      apply(
          new ChangeSchedule(
              call(byUsers ? user : admin),
              home,
              TIERS,
              OptionalLong.empty(),
              ChangeSchedule.Mode.REPLACE,
              SHARES.maxSnapshots()));
    }
    // The hourly snapshots of the first weeks would have expired by the end.
    for (long hour = 0; hour <= 31 * 24; hour += hour < 29 * 24 ? 24 : 1) {
      long now = START + hour * HOUR;
      for (int round = 0; round < 8; round++) {
        List<FileId> due = table.nextDue(cursor, now, ROUND_LIMIT);
        assertThat(due).hasSizeLessThanOrEqualTo(2 * ROUND_LIMIT);
        due.forEach(directory -> serve(directory, now));
      }
      assertThat(table.nextDue(new ScheduleTable.Cursor(), now + HOUR - 1, HOMES)).isEmpty();
    }

    // Two of the 30 daily snapshots are also among the 48 hourly ones.
    assertThat(state.snapshots().count()).isEqualTo(HOMES * (48 + 28));
    var reads = state.snapshots().scheduleReads();
    assertThat(
            reads
                .page(admin.access(), new SnapshotApi.ScheduleQuery(FilePath.ROOT, true, 0))
                .entries())
        .hasSize(256);
    assertThat(reads.list(admin.access(), FilePath.ROOT))
        .hasSize(HOMES)
        .allMatch(one -> one.snapshots() == 76);
  }

  private void serve(FileId directory, long now) {
    for (var due = table.due(directory, now); due.isPresent(); due = table.due(directory, now)) {
      FilePath home = due.get().directory();
      if (due.get().expired().isPresent()) {
        apply(new Operation.ExpireSnapshot(due.get().expired().get(), now));
      } else {
        Optional<String> owner = state.snapshots().scheduleOwner(home);
        SHARES.checkSnapshot(
            home,
            state.snapshots().count(),
            owner,
            owner.map(state.snapshots()::countOf).orElse(0L),
            true);
        FilePath target = SnapshotApi.path(home, "auto-" + now);
        apply(new CopyTree(call(admin), CopyTree.Kind.SCHEDULED_SNAPSHOT, home, target, 100, now));
      }
    }
  }

  private ClientCall call(StateClient client) {
    sequence++;
    var id = new ClientId(1, client.identity.orElseThrow().name().hashCode());
    return new ClientCall(
        new RequestId(id, sequence, sequence, 0), 1_000, 1, client.identity, false, false);
  }

  /** Unlike a {@link StateClient}, this does not check the whole state after each operation. */
  private void apply(Operation operation) {
    var _ = state.apply(state.nextOrdinal(1), 1, operation).valueOrThrow();
  }
}
