package io.leasefs.fuse.fs;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import io.leasefs.client.RangeLocks;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LockLimits;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.peer.WaitTimer;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.FileLock;
import io.leasefs.fuse.kernel.Operations;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps {@code fcntl} and {@code flock} locks at the master, or under a delegation. Buffered bytes
 * are flushed before a lock changes, and the file's {@link PageCache} learns of each grant, so a
 * holder sees all that earlier holders wrote.
 */
final class FileLocks implements AutoCloseable {
  /** How often a waiter checks whether it has been interrupted. */
  private static final Duration POLL = Duration.ofMillis(250);

  /** The kernel releases a {@code flock} only after {@code close} has returned. */
  private static final Duration RELEASE_DELAY = Duration.ofMillis(100);

  private final LeaseFs fs;
  private final DelegationClient delegations;
  private volatile @Nullable RangeLocks session;

  FileLocks(LeaseFs fs, DelegationClient delegations) {
    this.fs = fs;
    this.delegations = delegations;
  }

  Optional<LockRange> test(OpenHandle handle, FileLock lock) {
    awaitReleases(handle, lock);
    return conflict(handle, lock, Duration.ZERO);
  }

  void set(OpenHandle handle, FileLock lock, Operations.Waiter waiter) {
    if (lock.unlocks()) {
      handle.data.share(); // Every unlock sends the earlier writes, even if it finds no lock.
    }
    awaitReleases(handle, lock);
    boolean granted = trySet(handle, lock);
    if (!granted && lock.family() == FileLock.Family.FLOCK) {
      giveUpOldLock(handle, lock);
      granted = conflict(handle, lock, RELEASE_DELAY).isEmpty() && trySet(handle, lock);
    }
    if (!granted) {
      throw Errno.EAGAIN.exception();
    }
    undoIfGone(handle, lock, waiter);
  }

  void await(OpenHandle handle, FileLock lock, Operations.Waiter waiter) {
    awaitReleases(handle, lock);
    if (!trySet(handle, lock)) {
      HeldLocks.Owner owner = HeldLocks.Owner.of(lock);
      if (lock.family() == FileLock.Family.FLOCK) {
        giveUpOldLock(handle, lock);
      }
      WaitTimer timer = InternalAccess.activity(fs).locks();
      timer.begin();
      try (LockQueue.Place place = handle.file.lockWaiters.join(lock)) {
        boolean granted = false;
        while (!granted) {
          if (waiter.isInterrupted()) {
            throw Errno.EINTR.exception();
          }
          // An owner that has locks does not wait in line, because the first may be waiting for it.
          granted =
              (handle.file.locks.byOwner.containsKey(owner) || place.awaitFront(POLL))
                  && conflict(handle, lock, POLL).isEmpty()
                  && trySet(handle, lock);
        }
      } finally {
        timer.end();
      }
    }
    undoIfGone(handle, lock, waiter);
  }

  /** As on Linux, a conversion that cannot succeed at once loses the lock, so none deadlocks. */
  private void giveUpOldLock(OpenHandle handle, FileLock lock) {
    unlock(handle, HeldLocks.Owner.of(lock));
  }

  private static void awaitReleases(OpenHandle handle, FileLock lock) {
    if (!lock.unlocks()) {
      handle.file.locks.awaitReleases(handle.number, HeldLocks.Owner.of(lock), lock.range());
    }
  }

  /** A process that was killed while it waited has closed its files already. */
  private void undoIfGone(OpenHandle handle, FileLock lock, Operations.Waiter waiter) {
    if (waiter.isGone()) {
      LockRange got = lock.range();
      var freed = new LockRange(got.owner(), 0, LockRange.Mode.UNLOCKED, got.first(), got.last());
      trySet(handle, new FileLock(lock.family(), freed));
    }
  }

  /** Removes all locks of one owner. */
  void unlock(OpenHandle handle, HeldLocks.Owner owner) {
    trySet(handle, FileLock.ofWholeFile(owner.family(), owner.id(), LockRange.Mode.UNLOCKED));
  }

  /** Removes the locks that belong to an open file. */
  void release(OpenHandle handle) {
    try {
      handle.file.locks.byOwner.forEach((owner, holding) -> {
        if (holding.handle() == handle.number) {
          unlock(handle, owner);
        }
      });
    } finally {
      handle.file.locks.released(handle.number);
    }
  }

  private boolean trySet(OpenHandle handle, FileLock lock) {
    OpenInode file = handle.file;
    HeldLocks.Owner owner = HeldLocks.Owner.of(lock);
    boolean unlocks = lock.unlocks();
    if (unlocks && !file.locks.byOwner.containsKey(owner)) {
      return true;
    }
    handle.data.share();
    synchronized (file.locks) {
      HeldLocks.Holding held = file.locks.byOwner.get(owner);
      RangeLocks locks = held == null ? session() : held.session();
      LockRange range = lock.range();
      Inode inode = file.inode;
      String name = Delegating.lockName(familyOf(lock), inode.id);
      LockLimits.checkRange(range);
      if (call(locks, unlocks, in -> delegations.setLock(in, inode.id, inode.path, name, range))
          .isPresent()) {
        return false;
      }
      List<LockRange> ranges = range.applyTo(held == null ? List.of() : held.ranges());
      file.locks.byOwner.compute(
          owner,
          (_, _) -> ranges.isEmpty() ? null : new HeldLocks.Holding(locks, handle.number, ranges));
    }
    if (!unlocks) {
      handle.lockGranted();
    }
    return true;
  }

  private Optional<LockRange> conflict(OpenHandle handle, FileLock lock, Duration wait) {
    FileId id = handle.file.inode.id;
    String name = Delegating.lockName(familyOf(lock), id);
    LockRange range = lock.range();
    LockLimits.checkRange(range);
    return call(
        session(),
        /* unlocks= */ false,
        in -> delegations.lockConflict(in, id, name, range, wait.toNanos()));
  }

  /** Unlocking needs no request once the session has ended. */
  private static Optional<LockRange> call(
      RangeLocks locks,
      boolean unlocks,
      Function<RangeSession, CompletableFuture<Optional<LockRange>>> request) {
    try {
      if (locks.awaitValid()) {
        var answer = request.apply(InternalAccess.session(locks));
        return Errors.mapping(ErrorCode.NO_SPACE, Errno.ENOLCK, () -> Waits.change(answer));
      }
    } catch (LeaseFsException failure) {
      if (failure.code() != ErrorCode.UNKNOWN_SESSION && !locks.isLost()) {
        throw failure;
      }
    }
    if (unlocks) {
      return Optional.empty();
    }
    throw Errno.EIO.exception();
  }

  private synchronized RangeLocks session() {
    RangeLocks current = session;
    if (current == null || !current.awaitValid()) {
      current = fs.locks().openResumableRanges(LockOptions.DEFAULT);
      session = current;
    }
    return current;
  }

  /** Releases all locks, so that returning the delegations need not record any. */
  @Override
  public void close() {
    RangeLocks current = session;
    if (current != null) {
      current.close();
    }
  }

  private static String familyOf(FileLock lock) {
    return lock.family().name().toLowerCase(Locale.ROOT);
  }
}
