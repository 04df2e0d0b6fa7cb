package io.leasefs.master.state.snapshot;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ChangeSchedule;
import io.leasefs.master.log.Operation.ChangeSchedule.Mode;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.snapshot.table.ScheduleTable;
import io.leasefs.master.state.snapshot.table.SnapshotLocks;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.Optional;

/** Applies the operations on snapshot schedules. A rejection has changed nothing. */
public final class ScheduleApplier {
  /** The limit for the operations from below feature level 4, which carry none. */
  private static final int MAX_SCHEDULES = 512;

  private final Namespace namespace;
  private final ScheduleTable schedules;
  private final SnapshotLocks locks;

  public ScheduleApplier(Namespace namespace) {
    this.namespace = namespace;
    this.schedules = namespace.schedules;
    this.locks = namespace.snapshotLocks;
  }

  public Inode set(Operation.SetSnapshotSchedule operation, FileAccess access) {
    Inode.Directory directory = requireDirectory(operation.directory(), access);
    if (operation.schedule().isPresent()) {
      setOneTier(directory, operation.schedule().get(), operation.call(), access);
    } else {
      locks.checkScheduleUnlocked(directory);
      schedules.remove(directory);
    }
    return directory;
  }

  public Inode lock(Operation.LockSchedule operation, FileAccess access, long ordinal) {
    locks.checkDuration(operation.millis());
    Inode.Directory directory = requireDirectory(operation.directory(), access);
    setOneTier(directory, operation.schedule(), operation.call(), access);
    lock(directory, operation.millis(), ordinal);
    return directory;
  }

  public Inode change(ChangeSchedule operation, FileAccess access, long ordinal) {
    namespace.level.require(RuleChange.SCHEDULE_TIERS);
    operation.lockMillis().ifPresent(locks::checkDuration);
    Inode.Directory directory = requireDirectory(operation.directory(), access);
    checkReplacement(directory, operation.tiers(), operation.mode());
    Optional<String> user = userOf(directory, operation.call(), access);
    if (schedules.of(directory).isEmpty()) {
      new SnapshotShares(operation.maxSnapshots())
          .checkSchedule(
              operation.directory(),
              schedules.count(),
              user,
              user.map(schedules::countOf).orElse(0));
    }
    schedules.set(directory, operation.tiers(), user, operation.mode() == Mode.SHORTEN);
    operation.lockMillis().ifPresent(millis -> lock(directory, millis, ordinal));
    return directory;
  }

  public Inode acknowledge(Operation.AcknowledgeScheduleMove operation, FileAccess access) {
    namespace.level.require(RuleChange.SCHEDULE_TIERS);
    FilePath path = operation.directory();
    Inode.Directory directory = requireDirectory(path, access);
    if (schedules.of(directory).isEmpty()) {
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "has no snapshot schedule");
    }
    if (!access.isUnrestricted() && schedules.isSetByAdministrator(directory)) {
      throw access.denied(path, "is not an administrator, but one has set this schedule");
    }
    schedules.recordPath(directory);
    return directory;
  }

  private Inode.Directory requireDirectory(FilePath path, FileAccess access) {
    namespace.level.require(RuleChange.SNAPSHOT_SCHEDULES);
    access.check(path, 0);
    Inode.Directory directory = namespace.lookup.requireDirectory(path);
    CopyRules.requireOwner(access, path, directory);
    if (namespace.snapshots.isReadOnly(directory)) {
      throw ErrorReason.READ_ONLY_SNAPSHOT.at(path.text());
    }
    return directory;
  }

  private void setOneTier(
      Inode.Directory directory,
      SnapshotSchedule schedule,
      Operation.ClientCall call,
      FileAccess access) {
    SnapshotTiers tiers = SnapshotTiers.of(schedule);
    checkReplacement(directory, tiers, Mode.UNAWARE_OF_TIERS);
    if (schedules.count() >= MAX_SCHEDULES && schedules.of(directory).isEmpty()) {
      throw LeaseFsException.at(
          namespace.lookup.pathOf(directory).text(),
          ErrorCode.QUOTA_EXCEEDED,
          MAX_SCHEDULES + " directories have a schedule already; set one on a common ancestor");
    }
    if (namespace.has(RuleChange.SCHEDULE_TIERS)) {
      schedules.set(directory, tiers, userOf(directory, call, access), /* shorten= */ false);
    } else {
      schedules.set(directory, tiers, Optional.empty(), /* shorten= */ true);
    }
  }

  private void checkReplacement(Inode.Directory directory, SnapshotTiers next, Mode mode) {
    SnapshotTiers present = schedules.of(directory).orElse(next);
    if (mode == Mode.SHORTEN || !next.covers(present)) {
      locks.checkScheduleUnlocked(directory);
    }
    if (mode == Mode.UNAWARE_OF_TIERS && present.tiers().size() > 1 && !next.covers(present)) {
      throw LeaseFsException.at(
          namespace.lookup.pathOf(directory).text(),
          ErrorCode.INVALID_ARGUMENT,
          "has a schedule with several tiers (%s); replace it with a client that knows tiers, or remove it first"
              .formatted(present));
    }
  }

  /**
   * The user whose share limits the schedule. An administrator's locked schedule stays the
   * administrator's, because otherwise the owner could stop it by using up that share.
   */
  private Optional<String> userOf(
      Inode.Directory directory, Operation.ClientCall call, FileAccess access) {
    return access.isUnrestricted()
            || (locks.leftMillis(directory) > 0 && schedules.isSetByAdministrator(directory))
        ? Optional.empty()
        : Optional.of(call.user());
  }

  /** Extending a lock does not acknowledge a move. */
  private void lock(Inode.Directory directory, long millis, long ordinal) {
    if (locks.leftMillis(directory) == 0 && namespace.has(RuleChange.SCHEDULE_TIERS)) {
      schedules.recordPath(directory);
    }
    locks.lockSchedule(directory, millis, ordinal);
  }
}
