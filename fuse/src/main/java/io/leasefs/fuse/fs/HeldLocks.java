package io.leasefs.fuse.fs;

import io.leasefs.client.RangeLocks;
import io.leasefs.common.model.LockRange;
import io.leasefs.fuse.kernel.FileLock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** What the lock owners of one mount hold on one file. Changes need this object's monitor. */
final class HeldLocks {
  /** A process or an open file, as the kernel identifies it. */
  record Owner(FileLock.Family family, long id) {}

  /**
   * An owner's ranges.
   *
   * @param handle the handle through which the owner last set a lock
   */
  record Holding(RangeLocks session, long handle, List<LockRange> ranges) {}

  final Map<Owner, Holding> byOwner = new ConcurrentHashMap<>();

  /** Whether an owner believes that it holds a lock whose session has ended. */
  boolean areLost() {
    return !byOwner.isEmpty()
        && byOwner.values().stream().anyMatch(holding -> !holding.session().isValid());
  }
}
