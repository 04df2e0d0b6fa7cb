package io.leasefs.master.cache.lease;

import com.google.common.collect.Comparators;
import io.leasefs.common.api.Caching;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.state.CacheSessionEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the holders of leases at, above or below a path, and the inherited ones, for an operator.
 * It counts in slices, so a lease that begins or ends meanwhile may be counted or not.
 */
public final class HolderSearch {
  private static final int MAX_HOLDERS = 1_000;

  private static final class Count {
    final CacheHolder holder;
    int held;
    int revoked;
    Optional<FilePath> containing = Optional.empty();

    Count(CacheHolder holder) {
      this.holder = holder;
    }
  }

  private static final Comparator<Count> RELEVANCE =
      Comparator.<Count, Boolean>comparing(count -> count.containing.isPresent())
          .thenComparing(count -> count.holder.isInherited() && count.holder.session().delegates())
          .thenComparing(count -> count.holder.isInherited() || count.revoked > 0)
          .thenComparingInt(count -> count.held);

  private final FilePath path;
  private final NavigableMap<String, LeasedPath> byPath;
  private final Iterator<CacheHolder> sessions;
  private final Iterator<Delegation> delegations;
  private final Map<CacheHolder, Count> counts = new LinkedHashMap<>();

  // The next paths to count; null once there are no more.
  private @Nullable FilePath above;
  private @Nullable String below;

  HolderSearch(
      CacheHolders holders, SharedLeases shared, DelegationIndex delegated, FilePath path) {
    this.path = path;
    this.byPath = shared.byPath();
    this.delegations = delegated.reachedBy(Scope.ofSubtree(path)).iterator();
    // The console asks for the root regularly, for which the holders' totals suffice.
    List<CacheHolder> whole = new ArrayList<>();
    (path.isRoot() ? holders.all() : holders.inherited()).forEach(whole::add);
    this.sessions = whole.iterator();
    if (!path.isRoot()) {
      this.above = path;
      this.below = nextBelow("");
    }
  }

  /** Counts further leases. Returns whether all are counted. */
  public boolean advance(BooleanSupplier more) {
    while (more.getAsBoolean()) {
      if (sessions.hasNext()) {
        countSession(sessions.next());
      } else if (delegations.hasNext()) {
        countDelegation(delegations.next());
      } else if (above != null) {
        countPath(above.text());
        above = above.isRoot() ? null : above.parent();
      } else if (below != null) {
        countPath(below);
        below = nextBelow(below);
      } else {
        return true;
      }
    }
    return false;
  }

  /** Oldest session first. Of too many, those that block a change and those with most leases. */
  public List<Caching.Holder> result(long now) {
    return counts.values().stream()
        .filter(count -> !count.holder.removed)
        .collect(Comparators.greatest(MAX_HOLDERS, RELEVANCE))
        .stream()
        .sorted(Comparator.comparing(count -> count.holder.session().session()))
        .map(count -> describe(count, now))
        .toList();
  }

  private @Nullable String nextBelow(String after) {
    return CacheLeaseTable.below(byPath, path).higherKey(after);
  }

  private void countSession(CacheHolder holder) {
    if (holder.isInherited() || (!holder.session().delegates() && holder.leaseCount() > 0)) {
      add(holder, holder.leaseCount(), holder.unacknowledged());
    }
  }

  private void countDelegation(Delegation delegation) {
    Count count = add(delegation.holder, 1, delegation.isWanted() ? 1 : 0);
    if (path.isWithin(delegation.directory)) {
      count.containing = Optional.of(delegation.directory);
    }
  }

  private void countPath(String text) {
    LeasedPath leased = byPath.get(text);
    if (leased != null) {
      leased.forEach(lease -> add(lease.holder, 1, lease.revoked ? 1 : 0));
    }
  }

  private Count add(CacheHolder holder, int held, int revoked) {
    Count count = counts.computeIfAbsent(holder, Count::new);
    count.held += held;
    count.revoked += revoked;
    return count;
  }

  private static Caching.Holder describe(Count count, long now) {
    CacheSessionEntry session = count.holder.session();
    return new Caching.Holder(
        session.client(),
        session.name(),
        count.held,
        count.revoked,
        count.holder.isInherited(),
        count.holder.remainingNanos(now),
        session.delegates(),
        count.containing);
  }
}
