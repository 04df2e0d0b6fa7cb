package io.leasefs.master.cache.lease;

import io.leasefs.common.api.Delegating.Demand;
import io.leasefs.common.model.FilePath;
import org.jspecify.annotations.Nullable;

/**
 * One holder's lease on one path. There are millions, so the same object is the node of its path's
 * list and of its holder's list, and later the revocation.
 */
final class SharedLease implements CacheRevocation {
  final CacheHolder holder;
  final LeasedPath leased;

  // Written by LeasedPath.
  @Nullable SharedLease previous;
  @Nullable SharedLease next;
  boolean revoked;
  boolean dropped;

  // Written by SharedLeases.
  @Nullable SharedLease older;
  @Nullable SharedLease newer;

  SharedLease(CacheHolder holder, LeasedPath leased) {
    this.holder = holder;
    this.leased = leased;
  }

  @Override
  public FilePath path() {
    return leased.path;
  }

  @Override
  public Demand demand() {
    return Demand.YIELD;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof SharedLease lease
        && holder.equals(lease.holder)
        && leased.equals(lease.leased);
  }

  /** Only the leases of one path share a hash table. */
  @Override
  public int hashCode() {
    return holder.hashCode();
  }
}
