package io.leasefs.fuse.fs;

import io.leasefs.client.CacheLeases;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.KernelCache;
import io.leasefs.fuse.kernel.Stat;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lets the kernel cache attributes while they are leased, and invalidates them before the lease is
 * given up. The kernel discards a reply that an invalidation has overtaken.
 */
final class AttributeLeases {
  /** The kernel starts a timeout only when it handles the reply. */
  private static final Duration MARGIN = Duration.ofMillis(200);

  private final CacheLeases leases;
  private final DelegationClient delegations;
  private final KernelCache kernel;

  /** A subset of the client's cached paths. Guarded by this. */
  private final Map<FilePath, Long> inodeByPath = new HashMap<>();

  /** A subset of the inodes that the kernel knows. Guarded by this. */
  private final Map<FileId, Long> delegatedInodes = new HashMap<>();

  AttributeLeases(CacheLeases leases, DelegationClient delegations, KernelCache kernel) {
    this.delegations = delegations;
    this.leases = leases;
    this.kernel = kernel;
    leases.whenDropped(this::invalidate);
    delegations.whenDropped(this::invalidateDelegated);
  }

  /** Whether this status is still current. */
  boolean isLeased(FileStatus status) {
    return leases.remaining(status.path().text(), status).isPositive();
  }

  /**
   * Returns how long the kernel may cache an entry's name under a delegation. It cannot be told to
   * drop one: that blocks while the directory is being changed, and the change may be waiting for
   * this mount.
   */
  Duration grantName(FileStatus entry) {
    return Duration.ofNanos(delegations.lendName(entry, entry.isDirectory() && isLeased(entry)));
  }

  /**
   * Like {@link #grantName}, under cache leases. Those lend no name of a regular file, because an
   * open may learn the file's new length only from its lookup.
   */
  Duration grantLeasedName(Inode directory, FileStatus entry) {
    return FileTypes.of(entry) == Stat.REGULAR
        ? Duration.ZERO
        : lendLeased(directory, entry.path(), Optional.of(entry.id()));
  }

  /** Returns how long the kernel may remember that a directory has no such entry. */
  Duration grantMissingName(Inode directory, String name) {
    long delegated = delegations.lendMissingName(directory.id, name);
    return delegated > 0
        ? Duration.ofNanos(delegated)
        : Lookups.ifPresent(() -> directory.path.child(name))
            .map(path -> lendLeased(directory, path, Optional.empty()))
            .orElse(Duration.ZERO);
  }

  private Duration lendLeased(Inode directory, FilePath path, Optional<FileId> file) {
    return Duration.ofNanos(InternalAccess.cache(leases).lendName(directory.id, path, file));
  }

  /**
   * Returns how long the kernel may cache this status of an inode.
   *
   * @param nameValid what {@link #grantName} has returned for the same reply, or zero
   */
  synchronized Duration grant(Inode inode, FileStatus status, Duration nameValid) {
    Duration delegated = Duration.ofNanos(delegations.remainingNanos(status)).minus(MARGIN);
    if (delegated.isPositive()) {
      if (!inode.confirmed) {
        return nameValid;
      }
      delegatedInodes.put(inode.id, inode.number);
      return delegated;
    }
    Duration valid = leases.remaining(status.path().text(), status).minus(MARGIN);
    if (!inode.confirmed || !valid.isPositive()) {
      return Duration.ZERO;
    }
    inodeByPath.put(status.path(), inode.number);
    return valid;
  }

  /** The mount has changed the attributes in a request whose reply does not have them. */
  void revoke(Inode inode) {
    kernel.invalidateAttributes(inode.number);
  }

  /** The kernel no longer knows the inode. */
  synchronized void forget(Inode inode) {
    delegatedInodes.remove(inode.id);
  }

  private synchronized void invalidateDelegated(List<FileId> ids) {
    for (FileId id : ids) {
      Long number = delegatedInodes.remove(id);
      if (number != null) {
        kernel.invalidateAttributes(number);
      }
    }
  }

  private synchronized void invalidate(FilePath path) {
    Long number = inodeByPath.remove(path);
    if (number != null) {
      kernel.invalidateAttributes(number);
    }
  }
}
