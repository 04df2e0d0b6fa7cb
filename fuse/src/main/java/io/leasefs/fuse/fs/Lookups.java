package io.leasefs.fuse.fs;

import io.leasefs.client.CacheLeases;
import io.leasefs.client.FileReader;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.Errno;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Finds the current status of inodes. Cache leases are on paths, so it tries an inode's last known
 * path first, and asks by id if that no longer names the inode.
 */
final class Lookups {
  private final LeaseFs fs;
  private final AttributeLeases leases;
  private final DelegationClient delegations;
  private volatile Predicate<FileId> reclaim = _ -> false;

  Lookups(LeaseFs fs, DelegationClient delegations, AttributeLeases leases) {
    this.delegations = delegations;
    this.fs = fs;
    this.leases = leases;
  }

  /** Sets what to try when a file has been deleted. It returns whether to look again. */
  void whenMissing(Predicate<FileId> attempt) {
    reclaim = attempt;
  }

  FileStatus status(Inode inode) {
    Optional<FileStatus> delegated = delegatedStatus(inode);
    if (delegated.isPresent()) {
      inode.path = delegated.get().path();
      return delegated.get();
    }
    Optional<FileStatus> atPath =
        inode.beingRemoved || inode.isUnlinked() ? Optional.empty() : atPath(inode);
    if (atPath.isPresent()) {
      return atPath.get();
    }
    FileStatus status =
        byId(inode)
            .or(() -> Optional.ofNullable(inode.removedAs))
            .orElseThrow(Errno.ESTALE::exception);
    inode.path = status.path();
    return status;
  }

  /** Asks the master, which holds a deleted file if it is open and has not been purged. */
  Optional<FileStatus> byId(Inode inode) {
    Waits.join(delegations.settle(inode.id));
    return fs.find(inode.address())
        .or(() -> reclaim.test(inode.id) ? fs.find(inode.address()) : Optional.empty());
  }

  /** Fails if the length is not known, because the kernel would take it for the end of the file. */
  FileStatus exactStatus(Inode inode) {
    return fs.withFlushedLength(status(inode));
  }

  /** Returns an entry of a directory. An answer by path counts only while the path is leased. */
  Optional<FileStatus> entry(Inode directory, String name) {
    String address = directory.addressOf(name);
    FileStatus parent = status(directory);
    Optional<Optional<FileStatus>> delegated = Waits.join(delegations.entry(parent, name));
    if (delegated.isPresent()) {
      return delegated.get();
    }
    if (leases.isLeased(parent)) {
      Optional<FileStatus> found = fs.find(parent.path().child(name).text());
      if (leases.isLeased(parent)) {
        return found;
      }
    }
    return fs.find(address);
  }

  /** Returns entries of a directory, of which only the names, ids and types are current. */
  List<FileStatus> names(Inode directory, String after, int limit) {
    var delegated = Waits.join(delegations.list(directory.id, directory.path, after, limit));
    if (delegated.isPresent()) {
      return delegated.get();
    }
    CacheLeases cache = fs.cacheLeases().orElseThrow();
    Optional<FileStatus> status = atPath(directory).filter(leases::isLeased);
    return status
        .flatMap(found -> ifPresent(() -> cache.names(found.path().text(), after, limit)))
        .filter(_ -> leases.isLeased(status.get()))
        .orElseGet(() -> fs.list(directory.address(), after, limit));
  }

  /** Fails unless the mount's identity has these permissions. */
  void checkAccess(Inode inode, int access) {
    Optional<Boolean> permitted =
        inode.isUnlinked()
            ? Optional.empty()
            : Waits.join(delegations.permits(inode.id, inode.path, access));
    if (permitted.isEmpty()) {
      Waits.join(delegations.settle(inode.id));
      fs.checkAccess(inode.address(), access);
    } else if (!permitted.get()) {
      throw Errno.EACCES.exception();
    }
  }

  /** Opens a reader, without a request to the master if the file is leased or written here. */
  FileReader reader(Inode inode) {
    if (isWrittenHere(inode) || delegatedStatus(inode).isPresent()) {
      return newReader(inode);
    }
    FileStatus status = status(inode);
    Optional<FileReader> leased = leasedReader(status);
    if (leased.isPresent()) {
      return leased.get();
    }
    try {
      return fs.open(inode.address());
    } catch (LeaseFsException failure) {
      if (failure.code() != ErrorCode.NOT_FOUND || !reclaim.test(inode.id)) {
        throw failure;
      }
      return fs.open(inode.address());
    }
  }

  private Optional<FileReader> leasedReader(FileStatus status) {
    if (leases.isLeased(status)) {
      Optional<FileReader> reader = ifPresent(() -> fs.open(status.path().text()));
      if (reader.isPresent() && reader.get().file().equals(status.id())) {
        return reader;
      }
      reader.ifPresent(FileReader::close);
    }
    return Optional.empty();
  }

  /** Opens a reader that has seen nothing of the file yet. Opening it takes no request. */
  FileReader newReader(Inode inode) {
    return fs.open(inode.id, inode.path);
  }

  /** Runs a call, and repeats it if the file has just been removed and can still be held. */
  void reclaiming(Inode inode, Runnable call) {
    try {
      call.run();
    } catch (LeaseFsException failure) {
      if (failure.code() != ErrorCode.NOT_FOUND) {
        throw failure;
      }
      var _ = reclaim.test(inode.id);
      call.run();
    }
  }

  boolean isWrittenHere(Inode inode) {
    return fs.handles().pendingWrites(inode.id).isPresent();
  }

  /**
   * Returns a value that stays equal only while no other client changes the file. It is empty
   * without a delegation or a cache lease.
   */
  Optional<?> contentLease(Inode inode) {
    long tenure = delegations.tenure(inode.id);
    return tenure != 0
        ? Optional.of(tenure)
        : Optional.ofNullable(cache().cachedStatus(inode.path.text()))
            .filter(status -> status.id().equals(inode.id));
  }

  /** Starts a lookup that gives the mount a {@link #contentLease} if nobody is writing the file. */
  void requestLease(Inode inode) {
    if (!inode.isUnlinked() && delegatedStatus(inode).isEmpty()) {
      Futures.ignore(cache().layout(inode.path));
    }
  }

  private MetadataCache cache() {
    return InternalAccess.cache(fs.cacheLeases().orElseThrow());
  }

  /**
   * Never fails, because it follows changes that have been applied, such as the grant of a lock.
   */
  PageCache.Content content(Inode inode) {
    try {
      boolean pending = isWrittenHere(inode);
      FileStatus status = status(inode);
      return new PageCache.Content(
          pending ? null : ContentStamp.ofSettled(status),
          fs.withFlushedLength(status).lengthBytes());
    } catch (RuntimeException unknown) {
      return new PageCache.Content(null, 0);
    }
  }

  /** Whether no change of this file can have completed since the status was read. */
  boolean isCurrent(FileStatus status) {
    return leases.isLeased(status) || delegations.remainingNanos(status) > 0;
  }

  private Optional<FileStatus> delegatedStatus(Inode inode) {
    return inode.isUnlinked()
        ? Optional.empty()
        : Waits.join(delegations.status(inode.id, inode.path));
  }

  private Optional<FileStatus> atPath(Inode inode) {
    return ifPresent(() -> fs.stat(inode.path.text())).filter(found -> found.id().equals(inode.id));
  }

  /** Returns empty for every failure that a concurrent rename or a hidden name can cause. */
  static <T> Optional<T> ifPresent(Supplier<T> byPath) {
    return Tolerated.get(
        byPath,
        ErrorCode.NOT_FOUND,
        ErrorCode.NOT_A_DIRECTORY,
        ErrorCode.IS_A_DIRECTORY,
        ErrorCode.INVALID_PATH,
        ErrorCode.PERMISSION);
  }
}
