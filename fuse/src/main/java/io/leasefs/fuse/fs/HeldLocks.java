package io.leasefs.fuse.fs;

import io.leasefs.client.RangeLocks;
import io.leasefs.common.model.LockRange;
import io.leasefs.fuse.kernel.FileLock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What the lock owners of one mount hold on one file. Changes need this object's monitor. */
final class HeldLocks {
  /** How long after a {@code close} the release of its open file is expected. */
  private static final long RELEASE_NANOS = 250_000_000L;

  /** A process or an open file, as the kernel identifies it. */
  record Owner(FileLock.Family family, long id) {
    static Owner of(FileLock lock) {
      return new Owner(lock.family(), lock.range().owner());
    }
  }

  /**
   * An owner's ranges.
   *
   * @param handle the handle through which the owner last set a lock
   */
  record Holding(RangeLocks session, long handle, List<LockRange> ranges) {}

  final Map<Owner, Holding> byOwner = new ConcurrentHashMap<>();

  /** When a descriptor of each handle with locks was last closed. */
  private final Map<Long, Long> closedNanos = new ConcurrentHashMap<>();

  /** Whether the request is an unlock, or may weaken a lock of its owner. */
  boolean mayBeGivenUpBy(FileLock request) {
    Holding held = byOwner.get(Owner.of(request));
    return switch (request.range().mode()) {
      case UNLOCKED -> true;
      case SHARED -> holds(held, LockRange.Mode.EXCLUSIVE);
      // A flock that meets another gives up the shared lock first.
      case EXCLUSIVE ->
          request.family() == FileLock.Family.FLOCK && holds(held, LockRange.Mode.SHARED);
    };
  }

  private static boolean holds(@Nullable Holding held, LockRange.Mode mode) {
    return held != null && held.ranges().stream().anyMatch(range -> range.mode() == mode);
  }

  void descriptorClosed(long handle) {
    if (byOwner.values().stream().anyMatch(holding -> holding.handle() == handle)) {
      closedNanos.put(handle, System.nanoTime());
    }
  }

  void released(long handle) {
    if (closedNanos.remove(handle) != null) {
      synchronized (this) {
        notifyAll();
      }
    }
  }

  /**
   * Waits for the locks that a {@code close} may just have ended. The kernel does not say which
   * close is the last, and releases the open file only after that call has returned. By then it may
   * have given the same owner id to another open file.
   */
  void awaitReleases(long asking, Owner owner, LockRange wanted) {
    byOwner.forEach((other, holding) -> {
      Long closed = closedNanos.get(holding.handle());
      if (closed != null
          && holding.handle() != asking
          && other.family() == owner.family()
          && (other.equals(owner) || holding.ranges().stream().anyMatch(wanted::excludes))) {
        awaitRelease(holding.handle(), closed + RELEASE_NANOS);
      }
    });
  }

  private synchronized void awaitRelease(long handle, long deadlineNanos) {
    try {
      while (closedNanos.containsKey(handle) && deadlineNanos - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whether an owner believes that it holds a lock whose session has ended. */
  boolean areLost() {
    return !byOwner.isEmpty()
        && byOwner.values().stream().anyMatch(holding -> holding.session().isLost());
  }
}
