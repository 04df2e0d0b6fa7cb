package io.leasefs.simulator.workload;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.rules.ReplyRules.Request;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * No scheduled snapshot expires before the longest tier that was due when it was taken allows, even
 * if the schedule has been replaced since. Ages are those of the logged times.
 */
public final class SnapshotTierRules implements Checks.LogObserver {
  private static final String NAME = "I17.tiers";

  private final EventLoop loop;
  private final Set<Request> requests = new HashSet<>();
  private final Map<FilePath, List<SnapshotSchedule>> schedules = new HashMap<>();
  private final Map<FilePath, Long> lastMillis = new HashMap<>();
  private final Map<FilePath, Long> keptUntilMillis = new HashMap<>();

  /** After a restore, the state may have schedules and snapshots that these maps do not. */
  private boolean restored;

  public SnapshotTierRules(EventLoop loop) {
    this.loop = loop;
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (restored || !result.isApplied() || !isFirst(operation)) {
      return;
    }
    switch (operation) {
      case Operation.ChangeSchedule o -> schedules.put(o.directory(), o.tiers().tiers());
      case Operation.LockSchedule o -> schedules.put(o.directory(), List.of(o.schedule()));
      case Operation.SetSnapshotSchedule o when o.schedule().isPresent() ->
          schedules.put(o.directory(), List.of(o.schedule().get()));
      case Operation.SetSnapshotSchedule o -> lastMillis.remove(o.directory());
      case Operation.CopyTree o when o.kind() == Operation.CopyTree.Kind.SCHEDULED_SNAPSHOT ->
          taken(o, view);
      case Operation.ExpireSnapshot o -> expired(o);
      case Operation.MarkRestored _ -> restored = true;
      default -> {}
    }
  }

  private void taken(Operation.CopyTree copy, StateView view) {
    Long previous = lastMillis.put(copy.source(), copy.wallMillis());

    long created = view.stat(copy.target()).createdMillis();
    for (SnapshotSchedule tier : schedules.getOrDefault(copy.source(), List.of())) {
      if (previous == null
          || copy.wallMillis() / tier.intervalMillis() > previous / tier.intervalMillis()) {
        keptUntilMillis.merge(copy.target(), created + tier.expiryMillis(), Math::max);
      }
    }
  }

  private void expired(Operation.ExpireSnapshot expiry) {
    Long until = keptUntilMillis.remove(expiry.snapshot());
    if (until != null) {
      loop.evaluated(NAME);
      if (expiry.wallMillis() < until) {
        loop.violated(
            NAME, expiry.snapshot() + " expires " + (until - expiry.wallMillis()) + " ms early");
      }
    }
  }

  /** A retry that is logged again only repeats the first result. */
  private boolean isFirst(Operation operation) {
    return !(operation instanceof Operation.NamespaceOperation change)
        || requests.add(new Request(change.call().id()));
  }
}
