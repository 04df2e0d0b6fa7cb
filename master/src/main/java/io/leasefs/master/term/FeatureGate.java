package io.leasefs.master.term;

import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.UpgradePolicy;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.state.StateView;
import java.util.Map;
import java.util.Optional;

/** Decides whether the cluster's feature level allows an operation. Control loop only. */
public final class FeatureGate {
  private final StateReads metadata;
  private final OperationLog log;

  public FeatureGate(StateReads metadata, OperationLog log) {
    this.metadata = metadata;
    this.log = log;
  }

  /** Whether the next client call is to raise the level to {@link FeatureLevel#AUTOMATIC}. */
  public boolean upgradesRules() {
    return metadata.read(StateView::featureLevel).isBelow(FeatureLevel.AUTOMATIC)
        && UpgradePolicy.mayRaiseAutomatically(peerReleases());
  }

  /** The other masters, each with its release unless it is unreachable. */
  public Map<ServerId, Optional<Release>> peerReleases() {
    return log.peerReleases();
  }

  /** Whether the logged level has the feature. */
  public boolean has(Feature feature) {
    return metadata.read(StateView::featureLevel).has(feature);
  }

  /** Throws with the reason UNSUPPORTED unless an operation may use the feature. */
  public void require(Feature feature) {
    featureLevel(upgradesRules()).require(feature);
  }

  /** Like {@link #require(Feature)}, for the operation of a client's call. */
  public void require(Feature feature, Operation.ClientCall call) {
    featureLevel(call.upgradesRules()).require(feature);
  }

  private FeatureLevel featureLevel(boolean upgrading) {
    return upgrading ? FeatureLevel.AUTOMATIC : metadata.read(StateView::featureLevel);
  }
}
