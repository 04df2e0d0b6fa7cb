package io.leasefs.simulator.liveness;

import static java.util.Objects.requireNonNull;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.workload.Driver;
import java.util.HashMap;
import java.util.Map;

/**
 * Nothing leaves the trash, and no scheduled snapshot expires, before the cluster has truly run for
 * its time.
 */
final class ExpiryRules implements Checks.LogObserver {
  static final String NAME = "EXPIRY";

  /** A snapshot is dated when it is proposed, which may be an election before it is applied. */
  private static final long COMMIT_NANOS = 2 * Driver.SECOND;

  private final EventLoop loop;
  private final long expiryNanos;
  private final Map<FilePath, Long> takenNanos = new HashMap<>();
  private int trashCount;

  ExpiryRules(EventLoop loop, SnapshotSchedule schedule) {
    this.loop = loop;
    this.expiryNanos = schedule.expiryMillis() * Driver.MILLI;
  }

  /** The cluster has been without power for this long, in which nothing has aged. */
  void wasOff(long nanos) {
    takenNanos.replaceAll((_, taken) -> taken + nanos);
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    // The trash keeps files for hours, and no run is that long.
    if (view.trashCount() < trashCount) {
      loop.violated(NAME, "the trash is emptied early by " + operation);
    }
    trashCount = view.trashCount();
    if (operation instanceof Operation.CopyTree copy) {
      takenNanos.putIfAbsent(copy.target(), loop.now());
    } else if (operation instanceof Operation.ExpireSnapshot expiry
        && loop.evaluates(NAME, result.isApplied())) {
      long age = loop.now() - requireNonNull(takenNanos.get(expiry.snapshot()));
      if (age < expiryNanos - COMMIT_NANOS) {
        loop.violated(
            NAME, expiry.snapshot() + " expires after only " + age / Driver.MILLI + " ms");
      }
    }
  }
}
