package io.leasefs.chunkserver.session;

import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.model.ServerAddress;

/** Opens connections to masters. Thread-safe; never blocks. */
@FunctionalInterface
public interface ClusterConnector {
  ClusterApi connect(ServerAddress master);
}
