package io.leasefs.fuse.fs;

import io.leasefs.common.model.Acl;
import java.util.Optional;

/**
 * Tracks whether the kernel may still have an outdated copy of one inode's ACL. Thread-safe.
 *
 * <p>The kernel caches an ACL without a timeout. It drops its copy at an invalidation and before it
 * asks for the inode's attributes, but not when the attributes arrive with a new name of the inode.
 * So after a change of the ACL, the mount lets the kernel cache no attributes. That makes the
 * kernel ask for them, and drop the old ACL. An invalidation would be simpler, but would make the
 * kernel ignore the reply that brings the new mode.
 */
final class KernelAcl {
  /**
   * A request that arrives this soon after a change proves nothing: the kernel may have sent it,
   * and then fetched the old ACL once more, before the change.
   */
  private static final long MARGIN_NANOS = 200_000_000L;

  private Acl latest;
  private long changedNanos;
  private boolean kernelMayBeOutdated;

  /** Whether the kernel got {@link #latest} with attributes that had no lease. */
  private boolean sentWithoutLease;

  KernelAcl(Acl acl) {
    this.latest = acl;
  }

  /**
   * Records the ACL that belongs to attributes which are being sent to the kernel.
   *
   * @return whether the kernel may cache those attributes
   */
  synchronized boolean recordSent(Acl acl, boolean leased, long nowNanos) {
    update(acl, nowNanos);
    sentWithoutLease = !leased;
    return !kernelMayBeOutdated;
  }

  /** Records the ACL that belongs to attributes which the kernel does not get. */
  synchronized void recordUnsent(Acl acl, long nowNanos) {
    update(acl, nowNanos);
    sentWithoutLease = false;
  }

  private void update(Acl acl, long nowNanos) {
    if (!acl.equals(latest)) {
      latest = acl;
      changedNanos = nowNanos;
      kernelMayBeOutdated = true;
    }
  }

  /** Records that the kernel asks for the attributes, and so has dropped its copy of the ACL. */
  synchronized void recordAttributesRequested(long nowNanos) {
    if (nowNanos - changedNanos >= MARGIN_NANOS) {
      kernelMayBeOutdated = false;
    }
  }

  /**
   * Returns the ACL if the master need not be asked for it again. That is so if the attributes have
   * no lease, because the kernel then fetches them just before each check of access.
   */
  synchronized Optional<Acl> ifFetchedForThisCheck() {
    return sentWithoutLease && !kernelMayBeOutdated ? Optional.of(latest) : Optional.empty();
  }
}
