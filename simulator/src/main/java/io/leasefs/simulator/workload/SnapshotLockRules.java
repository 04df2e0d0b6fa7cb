package io.leasefs.simulator.workload;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.rules.ReplyRules.Request;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A locked snapshot or schedule exists, and stays locked, until its time has truly passed. */
public final class SnapshotLockRules implements Checks.LogObserver {
  private static final String NAME = "I17.lock";

  /** A clock beyond the drift bound still needs more than this to count a millisecond. */
  private static final long FAST_MILLI_NANOS = 750_000;

  /** The path is that of a snapshot, or of the directory of a schedule. */
  private record Lock(FilePath path, long endNanos) {}

  private final EventLoop loop;
  private final boolean clocksInBound;
  private final Set<Request> requests = new HashSet<>();
  private final List<Lock> locks = new ArrayList<>();

  /** What the last request to lock each schedule asked for. */
  private final Map<FilePath, Long> perSnapshotMillis = new HashMap<>();

  public SnapshotLockRules(EventLoop loop, boolean clocksInBound) {
    this.loop = loop;
    this.clocksInBound = clocksInBound;
  }

  /** The least true time that a lock lasts. The logged clock has a resolution of a millisecond. */
  static long shortestNanos(long millis, boolean clocksInBound) {
    return (millis - 1) * (clocksInBound ? 1_000_000 : FAST_MILLI_NANOS);
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (result.isApplied()) {
      follow(operation);
    }
    locks.removeIf(lock -> lock.endNanos <= loop.now());
    for (Lock lock : locks) {
      loop.evaluated(NAME);
      if (!isLocked(view, lock.path)) {
        long early = (lock.endNanos - loop.now()) / 1_000_000;
        loop.violated(
            NAME, operation + " ends the lock of " + lock.path + " " + early + " ms early");
      }
    }
  }

  private void follow(Operation operation) {
    switch (operation) {
      case Operation.LockSnapshot o when isFirst(o.call()) -> add(o.snapshot(), o.millis());
      case Operation.LockSchedule o when isFirst(o.call()) -> {
        add(o.directory(), o.millis());
        perSnapshotMillis.put(o.directory(), Math.min(o.millis(), o.schedule().expiryMillis()));
      }
      case Operation.ChangeSchedule o when isFirst(o.call()) -> {
        long expiry = o.tiers().tiers().getFirst().expiryMillis();
        o.lockMillis()
            .ifPresent(millis -> {
              add(o.directory(), millis);
              perSnapshotMillis.put(o.directory(), millis);
            });
        perSnapshotMillis.computeIfPresent(o.directory(), (_, millis) -> Math.min(millis, expiry));
      }
      case Operation.SetSnapshotSchedule o when isFirst(o.call()) -> {
        long expiry = o.schedule().map(SnapshotSchedule::expiryMillis).orElse(0L);
        perSnapshotMillis.computeIfPresent(o.directory(), (_, millis) -> Math.min(millis, expiry));
      }
      case Operation.CopyTree o when o.kind() == Operation.CopyTree.Kind.SCHEDULED_SNAPSHOT ->
          add(o.target(), perSnapshotMillis.getOrDefault(o.source(), 0L));
      case Operation.MarkRestored _ -> {
        // The backup may be older than these requests.
        locks.clear();
        perSnapshotMillis.clear();
      }
      default -> {}
    }
  }

  /** A retry that is logged again only repeats the first result. */
  private boolean isFirst(Operation.ClientCall call) {
    return requests.add(new Request(call.id()));
  }

  private void add(FilePath path, long millis) {
    locks.add(new Lock(path, loop.now() + shortestNanos(millis, clocksInBound)));
  }

  private static boolean isLocked(StateView view, FilePath path) {
    var access = view.access(Optional.empty());
    return Trees.isSnapshot(path)
        ? view.snapshots().list(access, FilePath.ROOT, true, "", Integer.MAX_VALUE).stream()
            .anyMatch(one -> one.path().equals(path) && one.lockedMillis() > 0)
        : view.snapshots().scheduleReads().list(access, FilePath.ROOT).stream()
            .anyMatch(one -> one.directory().equals(path) && one.lockedMillis() > 0);
  }
}
