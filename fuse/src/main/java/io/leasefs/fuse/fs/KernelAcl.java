package io.leasefs.fuse.fs;

import io.leasefs.common.model.Acl;
import java.util.Optional;

/**
 * Keeps the kernel's copy of one inode's ACL as current as its attributes. Thread-safe.
 *
 * <p>That copy has no timeout. The kernel drops it at an invalidation and before it asks for the
 * attributes, but not when they arrive with a new name of the inode. So after a change of the ACL,
 * the attributes may not be cached until the kernel has asked for them. An invalidation would be
 * simpler, but would make the kernel ignore the reply that brings the new mode.
 */
final class KernelAcl {
  /** A request that arrives this soon may have been sent before the old ACL was last fetched. */
  private static final long MARGIN_NANOS = 200_000_000L;

  private Acl acl;
  private boolean leased = true;
  private boolean mayBeOutdated;
  private long changedNanos;

  KernelAcl(Acl acl) {
    this.acl = acl;
  }

  /**
   * Records the ACL of a status that the kernel learns of, and returns whether the kernel may cache
   * that status.
   */
  synchronized boolean shown(Acl current, boolean isLeased, long nowNanos) {
    if (!current.equals(acl)) {
      acl = current;
      mayBeOutdated = true;
      changedNanos = nowNanos;
    }
    leased = isLeased;
    return !mayBeOutdated;
  }

  /** The kernel asks for the attributes, and so has dropped its copy. */
  synchronized void dropped(long nowNanos) {
    mayBeOutdated &= nowNanos - changedNanos < MARGIN_NANOS;
  }

  /**
   * Returns the ACL of the last status if that had no lease. The kernel then fetches the attributes
   * just before each check of access, so the master need not be asked again.
   */
  synchronized Optional<Acl> withoutLease() {
    return leased || mayBeOutdated ? Optional.empty() : Optional.of(acl);
  }
}
