package io.leasefs.common.peer;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits hedged reads to a twentieth of the bytes read, so that they cannot add much to an
 * overload. One hedge may overdraw the budget. Thread-safe.
 */
public final class HedgeBudget {
  private static final int BYTES_PER_HEDGED_BYTE = 20;
  private static final long INITIAL_BYTES = 256 << 10;
  private static final long MAX_BYTES = 8 << 20;

  private final AtomicLong balance = new AtomicLong(INITIAL_BYTES);

  /** Records bytes that were read. */
  public void earn(long bytes) {
    balance.updateAndGet(before -> Math.min(MAX_BYTES, before + bytes / BYTES_PER_HEDGED_BYTE));
  }

  /** Whether a hedge would be allowed now. */
  public boolean isAvailable() {
    return balance.get() > 0;
  }

  /** Returns whether this many bytes may be requested twice, and counts them if so. */
  public boolean trySpend(long bytes) {
    return balance.getAndUpdate(before -> before > 0 ? before - bytes : before) > 0;
  }
}
