package io.leasefs.client.meta;

import io.leasefs.common.model.FilePath;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Lends names under cache leases to a cache that cannot be invalidated, such as the kernel's. Reads
 * no clock; guarded by its session.
 *
 * <p>Creating, removing or renaming a path revokes two leases: its own and its directory's. So a
 * loan is safe while the session has either of them, and only giving up both must wait for the
 * loan's end. That wait delays a change. To keep it rare, only names in frequent use are lent, and
 * none for some time after a wait.
 */
public final class LentNames {
  /** How long the borrower may keep a name. */
  public static final long LOAN_NANOS = 50_000_000L;

  /** The borrower starts to count only when it has received the name. */
  public static final long MARGIN_NANOS = 200_000_000L;

  static final long HELD_NANOS = LOAN_NANOS + MARGIN_NANOS;
  static final long PAUSE_NANOS = 5_000_000_000L;
  static final int MIN_LOOKUPS = 16;
  static final int MAX_LOANS = 1_024;

  private record Loan(FilePath directory, long endNanos) {}

  /** How often each path has been asked for under its present lease, up to the minimum. */
  private final Map<FilePath, Integer> lookups = new HashMap<>();

  /** In the order of their ends. */
  private final Map<FilePath, Loan> loans = new LinkedHashMap<>();

  private long pausedUntil;

  LentNames(long now) {
    this.pausedUntil = now;
  }

  /**
   * Returns the duration of a new loan, or 0. The path and its directory must both be leased.
   *
   * @param leaseNanos for how long the leases may be used
   */
  long lend(FilePath path, long now, long leaseNanos) {
    int count = lookups.merge(path, 1, (old, one) -> Math.min(MIN_LOOKUPS, old + one));
    expire(now);
    if (count < MIN_LOOKUPS
        || leaseNanos < HELD_NANOS
        || now - pausedUntil < 0
        || loans.size() >= MAX_LOANS) {
      return 0;
    }
    loans.remove(path);
    loans.put(path, new Loan(path.parent(), now + HELD_NANOS));
    return LOAN_NANOS;
  }

  void leaseEnded(FilePath path) {
    lookups.remove(path);
  }

  /** How long the session must wait before it gives up all leases but the kept ones. */
  long waitNanos(Predicate<FilePath> kept, long now) {
    expire(now);
    long wait = 0;
    for (Map.Entry<FilePath, Loan> loan : loans.entrySet()) {
      if (!kept.test(loan.getKey()) && !kept.test(loan.getValue().directory)) {
        wait = loan.getValue().endNanos - now;
        pausedUntil = now + PAUSE_NANOS;
      }
    }
    return wait;
  }

  private void expire(long now) {
    var oldest = loans.values().iterator();
    while (oldest.hasNext() && oldest.next().endNanos - now <= 0) {
      oldest.remove();
    }
  }
}
