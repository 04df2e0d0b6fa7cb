package io.leasefs.simulator.workload;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A locked file exists and keeps its content until its time has truly passed. */
final class ObjectLockRules implements Checks.LogObserver {
  static final String NAME = "BUCKETS.lock";

  /** A file whose lock has been acknowledged. */
  final class Lock {
    final FilePath path;
    final FileId file;
    final String content;

    /** Empty for a legal hold. */
    final Optional<RetentionMode> mode;

    private long endNanos;

    private Lock(FilePath path, FileId file, String content, Optional<RetentionMode> mode) {
      this.path = path;
      this.file = file;
      this.content = content;
      this.mode = mode;
    }

    boolean isInForce() {
      return loop.now() < endNanos;
    }

    /** Records a retention that was requested at the given time. */
    void lasts(long requestedNanos, long millis) {
      long nanos = SnapshotLockRules.shortestNanos(millis, clocksInBound);
      endNanos = Math.max(endNanos, requestedNanos + nanos);
    }

    /** Call before a request that is allowed to end the lock. */
    void mayEnd() {
      locks.remove(this);
      endNanos = 0;
    }

    /** Reports something that must not happen while the lock is in force. */
    void forbids(String what) {
      if (isInForce()) {
        String left = mode.isEmpty() ? "held" : (endNanos - loop.now()) / 1_000_000 + " ms left";
        loop.violated(NAME, path + ", file " + file + " (" + left + "): " + what);
      }
    }
  }

  private final EventLoop loop;
  private final boolean clocksInBound;
  private final List<Lock> locks = new ArrayList<>();

  ObjectLockRules(EventLoop loop, boolean clocksInBound) {
    this.loop = loop;
    this.clocksInBound = clocksInBound;
  }

  /** A legal hold is in force at once, and a retention after {@link Lock#lasts}. */
  Lock add(FilePath path, FileId file, String content, Optional<RetentionMode> mode) {
    Lock lock = new Lock(path, file, content, mode);
    lock.endNanos = mode.isEmpty() ? Long.MAX_VALUE : 0;
    locks.add(lock);
    return lock;
  }

  List<Lock> inForce() {
    return locks.stream().filter(Lock::isInForce).toList();
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (operation instanceof Operation.MarkRestored) {
      locks.clear(); // The backup may be older than the locks.
    }
    for (Lock lock : inForce()) {
      loop.evaluated(NAME);
      if (view.file(lock.file).filter(file -> file.place() != FileEntry.Place.DELETING).isEmpty()) {
        lock.forbids(operation + " deletes it");
      }
    }
  }
}
