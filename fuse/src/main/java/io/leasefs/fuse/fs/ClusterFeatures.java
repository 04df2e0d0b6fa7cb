package io.leasefs.fuse.fs;

import io.leasefs.client.blocking.Waits;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.fuse.kernel.Errno;

/** Knows the cluster's feature level, which can rise while a directory is mounted. */
final class ClusterFeatures {
  private final MasterRouter router;
  private volatile FeatureLevel level = FeatureLevel.INITIAL;

  ClusterFeatures(MasterRouter router) {
    this.router = router;
  }

  /** Fails with EOPNOTSUPP unless the cluster has the feature. Until it has, this asks a master. */
  void require(Feature feature) {
    if (!level.has(feature)) {
      level = Waits.join(router.featureLevel());
    }
    if (!level.has(feature)) {
      throw Errno.EOPNOTSUPP.exception();
    }
  }
}
