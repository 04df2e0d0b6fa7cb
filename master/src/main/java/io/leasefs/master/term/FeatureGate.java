package io.leasefs.master.term;

import io.leasefs.common.model.Feature;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerId;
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

  /** The other masters, each with its release unless it is unreachable. */
  public Map<ServerId, Optional<Release>> peerReleases() {
    return log.peerReleases();
  }

  /** Throws with the reason UNSUPPORTED unless an operation may use the feature. */
  public void require(Feature feature) {
    metadata.read(StateView::featureLevel).require(feature);
  }
}
