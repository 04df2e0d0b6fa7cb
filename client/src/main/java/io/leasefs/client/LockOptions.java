package io.leasefs.client;

import io.leasefs.common.lease.LockLimits;
import java.time.Duration;

/**
 * Options for acquiring a lock.
 *
 * @param ttl how long the lock lasts without a renewal, from 1 s to 1 h
 * @param owner who listings show as the holder; empty for {@code pid@host}
 * @param value text of at most 1 KiB that others can read while the lock is held
 */
public record LockOptions(Duration ttl, String owner, String value) {
  /** A TTL of 10 s, this process as the owner, and no value. */
  public static final LockOptions DEFAULT = new LockOptions(Duration.ofSeconds(10), "", "");

  /** Fails with INVALID_ARGUMENT if an option is out of range. */
  public LockOptions {
    LockLimits.checkTtl(ttl);
    LockLimits.checkOwner(owner);
    LockLimits.checkValue(value);
  }

  /** Returns a copy with this TTL. */
  public LockOptions withTtl(Duration newTtl) {
    return new LockOptions(newTtl, owner, value);
  }

  /** Returns a copy with this owner. */
  public LockOptions withOwner(String newOwner) {
    return new LockOptions(ttl, newOwner, value);
  }

  /** Returns a copy with this value. */
  public LockOptions withValue(String newValue) {
    return new LockOptions(ttl, owner, newValue);
  }
}
