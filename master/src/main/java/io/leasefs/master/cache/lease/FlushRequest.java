package io.leasefs.master.cache.lease;

import io.leasefs.common.api.Caching;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import java.util.Collections;
import java.util.Iterator;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Has the holders of the delegations in a lookup's scope send the changes that preceded the lookup.
 *
 * <p>It passes over those delegations, in slices, until a whole pass finds all of them flushed. A
 * delegation below the path that was granted after the lookup arrived has no earlier changes. It is
 * skipped, so that new grants cannot starve the listing of a large directory.
 */
public final class FlushRequest {
  private final DelegationTable table;
  private final CacheHolders holders;
  private final Optional<Caching.Session> reader;
  private final long lastEarlierGrant;

  /** Counts the lookups of this term. */
  private final long number;

  // The current pass. There is none while its scope is null.
  private @Nullable Scope passScope;
  private Iterator<Delegation> remaining = Collections.emptyIterator();
  private @Nullable Delegation lastUnflushed;
  private long grantsBeforePass;

  FlushRequest(
      DelegationTable table,
      CacheHolders holders,
      Optional<Caching.Session> reader,
      long number,
      long lastEarlierGrant) {
    this.number = number;
    this.table = table;
    this.holders = holders;
    this.reader = reader;
    this.lastEarlierGrant = lastEarlierGrant;
  }

  /**
   * Demands the flushes. Returns what the lookup must wait for; null if it may proceed.
   *
   * @param scope where the lookup leads now
   * @param more is asked before each delegation below the scope's path
   */
  public @Nullable Blocker advance(Scope scope, BooleanSupplier more, long now) {
    Delegation above = table.all.containing(scope.path());
    Blocker blocker;
    if (above == null) {
      blocker = continuePass(scope, more, now);
    } else {
      passScope = null;
      blocker = awaitsFlush(above, now) ? above.holder : null;
    }
    return blocker != null ? blocker : holders.lastInheritedDelegating(this::isReader);
  }

  private @Nullable Blocker continuePass(Scope scope, BooleanSupplier more, long now) {
    if (!scope.equals(passScope)) {
      passScope = scope;
      remaining = table.all.below(scope).iterator();
      lastUnflushed = null;
      grantsBeforePass = table.grants();
    }
    while (remaining.hasNext()) {
      if (!more.getAsBoolean()) {
        return Blocker.Work.UNFINISHED;
      }
      visit(remaining.next(), now);
    }
    passScope = null;
    // Between two slices, a delegation behind the pass may have replaced one ahead of it.
    for (Delegation wider : table.grantedAfter(grantsBeforePass)) {
      if (scope.hasBelow(wider.directory)) {
        visit(wider, now);
      }
    }
    if (lastUnflushed == null) {
      return null;
    }
    // Its holder may have answered since an earlier slice, and would then not wake the lookup.
    return awaitsFlush(lastUnflushed, now) ? lastUnflushed.holder : Blocker.Work.UNFINISHED;
  }

  private void visit(Delegation delegation, long now) {
    if (delegation.firstGrant <= lastEarlierGrant && awaitsFlush(delegation, now)) {
      lastUnflushed = delegation;
    }
  }

  private boolean awaitsFlush(Delegation delegation, long now) {
    CacheHolder holder = delegation.holder;
    if (delegation.ended || delegation.flushedFor >= number || isReader(holder)) {
      return false;
    }
    boolean ownClient = reader.filter(own -> holder.session().isOf(own.client())).isPresent();
    table.demandFlush(delegation, number, ownClient, now);
    return true;
  }

  private boolean isReader(CacheHolder holder) {
    return reader.filter(own -> own.id().equals(holder.session().session())).isPresent();
  }
}
