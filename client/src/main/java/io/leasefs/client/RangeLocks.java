package io.leasefs.client;

import io.leasefs.client.blocking.Waits;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.common.lease.LockLimits;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.peer.WaitTimer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A session of shared and exclusive locks on ranges; see {@link Locks#openRanges}. The client
 * renews it. If that fails, all its locks are lost together, and calls fail with UNKNOWN_SESSION.
 *
 * <p>Names are independent of those of {@link Locks#acquire}. Range locks have no queue and no
 * fencing token. Thread-safe, but each owner may set only one range of a name at a time.
 */
public final class RangeLocks implements AutoCloseable {
  private final RangeSession session;

  RangeLocks(RangeSession session) {
    this.session = session;
  }

  RangeSession session() {
    return session;
  }

  /**
   * Locks, converts or unlocks a range, and returns empty. If another owner's range excludes it,
   * changes nothing and returns that range.
   */
  public Optional<LockRange> trySet(String name, LockRange range) {
    LockLimits.checkName(name);
    LockLimits.checkRange(range);
    return Waits.change(session.set(name, range));
  }

  /**
   * Returns another owner's range that excludes this one, after waiting for there to be none. The
   * wait is limited to 4 s.
   */
  public Optional<LockRange> conflict(String name, LockRange range, Duration wait) {
    LockLimits.checkName(name);
    LockLimits.checkRange(range);
    WaitTimer timer = session.waitTimer();
    timer.begin();
    try {
      return Waits.join(
          session.conflict(name, range, Math.max(0, TimeUnit.NANOSECONDS.convert(wait))));
    } finally {
      timer.end();
    }
  }

  /** Whether the locks are held. Turns false a tenth of the TTL before others can take them. */
  public boolean isValid() {
    return session.isValid();
  }

  /**
   * Whether the locks are gone for good. A {@linkplain Locks#openResumableRanges resumable} session
   * that is neither valid nor lost is in doubt.
   */
  public boolean isLost() {
    return session.isLost();
  }

  /** Waits while the session is in doubt, and returns whether its locks are held. */
  public boolean awaitValid() {
    Waits.join(session.whenCertain());
    return !session.isLost();
  }

  /** Releases all locks, without waiting for the master. */
  @Override
  public void close() {
    session.close();
  }
}
