package io.leasefs.master.state.snapshot;

import io.leasefs.common.model.Feature;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.snapshot.table.SnapshotLocks;
import io.leasefs.master.state.upgrade.RuleChange;

/** Applies the operations on the locks of snapshots. A rejection has changed nothing. */
public final class SnapshotLockApplier {
  private final Namespace namespace;
  private final SnapshotLocks locks;

  public SnapshotLockApplier(Namespace namespace) {
    this.namespace = namespace;
    this.locks = namespace.snapshotLocks;
  }

  public Inode lock(Operation.LockSnapshot operation, FileAccess access, long ordinal) {
    locks.checkDuration(operation.millis());
    Inode.Directory snapshot = CopyRules.requireSnapshot(namespace, access, operation.snapshot());
    locks.lock(snapshot, operation.millis(), ordinal);
    return snapshot;
  }

  public OperationResult.Value advance(Operation.AdvanceLockClock operation) {
    namespace.level.require(RuleChange.LOCKED_SNAPSHOTS);
    namespace.lockClock.advance(operation.readingMillis(), operation.readAfter());
    if (namespace.has(Feature.ELAPSED_EXPIRY)) {
      namespace.lockClock.mark(operation.readAfter());
    }
    return OperationResult.Done.DONE;
  }
}
