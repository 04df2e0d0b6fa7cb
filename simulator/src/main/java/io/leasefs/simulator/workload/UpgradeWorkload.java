package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.function.BooleanSupplier;

/** An operator who finalizes an upgrade, and then checks that no leader reports a lower level. */
public final class UpgradeWorkload {
  private static final long PAUSE_NANOS = 1_000_000_000;

  private final SimulatedWorld world;
  private final SimulatedProcess operator;
  private final BooleanSupplier finishing;
  private boolean finalized;

  /** Checking ends with {@code finishing}, because a restore may then lower the level. */
  public UpgradeWorkload(
      SimulatedWorld world, SimulatedProcess operator, BooleanSupplier finishing) {
    this.world = world;
    this.operator = operator;
    this.finishing = finishing;
  }

  /** Begins at a random time within this period. */
  public void startWithin(long nanos) {
    var _ = operator.after(Math.floorMod(operator.nextLong(), nanos), this::step);
  }

  private void step() {
    if (finishing.getAsBoolean()) {
      return;
    }
    for (ServerAddress master : world.masters().addresses()) {
      AdminApi admin = world.clientNetwork(operator).admin(master);
      Futures.ignore(
          finalized
              ? admin.status().thenAccept(this::check)
              : admin.finalizeUpgrade().thenAccept(this::acknowledged));
    }
    var _ = operator.after(PAUSE_NANOS, this::step);
  }

  private void acknowledged(FeatureLevel level) {
    finalized = true;
    operator.host().loop().note("finalized feature level " + level);
  }

  private void check(AdminApi.ClusterStatus status) {
    FeatureLevel level = status.featureLevel().orElse(FeatureLevel.INITIAL);
    if (level.isBelow(FeatureLevel.NEWEST) && !finishing.getAsBoolean()) {
      operator
          .host()
          .loop()
          .violated("I3", status.leader() + " is at feature level " + level + " after finalizing");
    }
  }
}
