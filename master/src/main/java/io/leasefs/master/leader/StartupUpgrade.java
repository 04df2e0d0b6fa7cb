package io.leasefs.master.leader;

import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.master.cluster.UpgradePolicy;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.ControlQueue;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.StateReads;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the stored state of an older release to {@link FeatureLevel#OLDEST} before a new leader
 * serves, so that only replay and loading need to know the lower levels. Control loop only.
 */
final class StartupUpgrade {
  private static final Logger logger = LoggerFactory.getLogger(StartupUpgrade.class);

  private static final long RETRY_NANOS = 500_000_000;

  private final ControlSettings settings;
  private final StateReads state;
  private final OperationLog log;
  private final Scheduler scheduler;
  private final ControlQueue queue;
  private Optional<String> lastObstacle = Optional.empty();

  StartupUpgrade(
      ControlSettings settings,
      StateReads state,
      OperationLog log,
      Scheduler scheduler,
      ControlQueue queue) {
    this.settings = settings;
    this.state = state;
    this.log = log;
    this.scheduler = scheduler;
    this.queue = queue;
  }

  /** A new cluster needs none, because its first entry logs its level with its id. */
  boolean isNeeded() {
    boolean founds = state.read(StateView::clusterId).isEmpty() && !settings.clusterId().isEmpty();
    return !founds && state.read(StateView::featureLevel).isBelow(FeatureLevel.OLDEST);
  }

  /** Runs {@code serve} once the level is high enough, unless the master has ceased to lead. */
  void run(BooleanSupplier stillLeading, Runnable serve) {
    if (!stillLeading.getAsBoolean()) {
      return;
    }
    if (!isNeeded()) {
      serve.run();
      return;
    }
    Runnable again = () -> queue.urgent(() -> run(stillLeading, serve));
    Optional<String> obstacle = UpgradePolicy.startObstacle(log.peerReleases());
    if (obstacle.isPresent()) {
      if (!obstacle.equals(lastObstacle)) {
        logger.warn(obstacle.get());
      }
      lastObstacle = obstacle;
      var _ = scheduler.after(RETRY_NANOS, again);
      return;
    }
    logger.info("raising the stored metadata featureLevel={}", FeatureLevel.OLDEST);
    var _ =
        log.append(new Operation.RaiseFeatureLevel(FeatureLevel.OLDEST))
            .whenComplete((_, failure) -> {
              if (failure == null) {
                again.run();
              } else {
                var _ = scheduler.after(RETRY_NANOS, again);
              }
            });
  }
}
