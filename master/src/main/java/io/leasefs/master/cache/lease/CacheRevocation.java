package io.leasefs.master.cache.lease;

import io.leasefs.common.api.Delegating.Demand;
import io.leasefs.common.model.FilePath;

/** What the holder of a cache session is asked to do with one of its leases. */
sealed interface CacheRevocation permits SharedLease, CacheRevocation.Recall {
  FilePath path();

  Demand demand();

  /** Asks for a delegation to be returned or flushed. */
  record Recall(Delegation delegation, Demand demand) implements CacheRevocation {
    @Override
    public FilePath path() {
      return delegation.directory;
    }
  }
}
