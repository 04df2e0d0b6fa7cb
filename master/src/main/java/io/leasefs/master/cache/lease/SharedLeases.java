package io.leasefs.master.cache.lease;

import static io.leasefs.master.cache.lease.CacheLeaseTable.below;

import com.google.common.collect.Iterables;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The shared leases of one term, by path and by holder, within a limit on their memory. The leases
 * of an ended session stay until {@link #purge} or a change reaches them, but block nothing.
 */
final class SharedLeases {
  /** A lease takes 40 bytes. The rest is for its places in a hash table and a queue. */
  private static final int LEASE_BYTES = 56;

  /** The memory of a path with its entries in both maps, without its characters. */
  private static final int PATH_BYTES = 176;

  /** More than one mount's own leases and the foreign ones that a delegation may revoke. */
  private static final int MAX_COUNTED = 100_000;

  /** A holder loses at most one in so many of its leases to make room at one time. */
  private static final int LEASES_PER_EVICTED = 64;

  private final NavigableMap<String, LeasedPath> all = new TreeMap<>();

  /** The paths with a lease that is not revoked, so that revoking a tree can stop and continue. */
  private final NavigableMap<String, LeasedPath> granted = new TreeMap<>();

  /** The holders by their number of granted leases, rounded down to a power of two. */
  private final NavigableMap<Integer, SequencedSet<CacheHolder>> bySize = new TreeMap<>();

  private final Queue<CacheHolder> ended = new ArrayDeque<>();
  private final Consumer<CacheHolder> onRevocation;
  private long maxBytes;
  private long bytes;
  private int count;

  SharedLeases(long maxBytes, Consumer<CacheHolder> onRevocation) {
    this.maxBytes = maxBytes;
    this.onRevocation = onRevocation;
  }

  void limit(long newMaxBytes) {
    maxBytes = newMaxBytes;
  }

  /** The leases of the sessions that have not ended. */
  int count() {
    return count;
  }

  long bytes() {
    return bytes;
  }

  NavigableMap<String, LeasedPath> byPath() {
    return Collections.unmodifiableNavigableMap(all);
  }

  /**
   * Grants a lease if there is room. Otherwise revokes old ones to make room for later, unless
   * {@link #purge} is about to make some.
   */
  boolean grant(CacheHolder holder, FilePath path) {
    LeasedPath leased = all.get(path.text());
    SharedLease held = leased == null ? null : leased.find(holder);
    if (held != null) {
      return !held.revoked;
    }
    if (holder.unacknowledged() >= holder.maxLeases) {
      return false;
    }
    long needed = LEASE_BYTES + (leased == null ? bytesOf(path) : 0);
    if (bytes + needed > maxBytes) {
      if (ended.isEmpty() && !bySize.isEmpty()) {
        revokeOldest(bySize.lastEntry().getValue().getFirst());
      }
      return false;
    }
    if (holder.granted >= holder.maxLeases) {
      revokeOldest(holder);
    }
    add(holder, leased == null ? new LeasedPath(path) : leased);
    bytes += needed;
    return true;
  }

  /** Whether the holder has a lease on this path that is not revoked. */
  boolean isGranted(CacheHolder holder, FilePath path) {
    LeasedPath leased = all.get(path.text());
    SharedLease held = leased == null ? null : leased.find(holder);
    return held != null && !held.revoked;
  }

  /** Revokes the leases in these scopes. Returns the holder that was asked last; null if none. */
  @Nullable Blocker revoke(Collection<Scope> scopes, BooleanSupplier more) {
    CacheHolder blocker = null;
    for (Scope scope : scopes) {
      if (!revokeGranted(scope, more)) {
        return Blocker.Work.UNFINISHED;
      }
      SharedLease last = lastIn(scope);
      for (; last != null && last.holder.removed; last = lastIn(scope)) {
        if (!more.getAsBoolean()) {
          return Blocker.Work.UNFINISHED;
        }
        drop(last);
      }
      blocker = last != null ? last.holder : blocker;
    }
    return blocker;
  }

  boolean hasAny(Scope scope) {
    return lastIn(scope) != null;
  }

  /** Whether other clients have more leases than this in a tree, or it has too many to count. */
  boolean hasMoreForeign(FilePath tree, ClientId client, int maxForeign) {
    int counted = 0;
    int foreign = 0;
    Collection<LeasedPath> top =
        all.subMap(tree.text(), /* fromInclusive= */ true, tree.text(), /* toInclusive= */ true)
            .values();
    for (LeasedPath leased : Iterables.concat(top, below(all, tree).values())) {
      for (SharedLease lease = leased.first(); lease != null; lease = lease.next) {
        counted++;
        foreign += lease.holder.removed || lease.holder.session().client().equals(client) ? 0 : 1;
        if (foreign > maxForeign || counted > MAX_COUNTED) {
          return true;
        }
      }
    }
    return false;
  }

  /** Ends leases that their holder has dropped, unless a later request has overtaken this one. */
  void release(CacheHolder holder, long number, List<FilePath> paths) {
    if (number <= holder.releases) {
      return;
    }
    holder.releases = number;
    for (FilePath path : paths) {
      LeasedPath leased = all.get(path.text());
      SharedLease lease = leased == null ? null : leased.find(holder);
      if (lease != null && !lease.revoked) {
        drop(lease);
      }
    }
  }

  /** Leaves the leases of a removed session to {@link #purge}. */
  void end(CacheHolder holder) {
    count -= holder.leaseCount();
    if (holder.leaseCount() > 0) {
      ended.add(holder);
    }
  }

  /** Frees leases of ended sessions. Returns whether none is left. */
  boolean purge(BooleanSupplier more) {
    while (!ended.isEmpty() && more.getAsBoolean()) {
      CacheHolder holder = ended.element();
      if (holder.oldest != null) {
        drop(holder.oldest);
      } else if (holder.unacknowledged() == 0) {
        ended.remove();
      } else if (holder.removeRevocation() instanceof SharedLease lease && !lease.dropped) {
        drop(lease);
      }
    }
    return ended.isEmpty();
  }

  void drop(SharedLease lease) {
    lease.leased.drop(lease);
    if (!lease.revoked) {
      removeFromGranted(lease);
    }
    count -= lease.holder.removed ? 0 : 1;
    bytes -= LEASE_BYTES;
    if (lease.leased.count() == 0) {
      all.remove(lease.path().text());
      bytes -= bytesOf(lease.path());
    }
  }

  private void add(CacheHolder holder, LeasedPath leased) {
    if (!leased.hasGranted()) {
      all.put(leased.path.text(), leased);
      granted.put(leased.path.text(), leased);
    }
    SharedLease lease = leased.add(holder);
    link(holder, holder.newest, lease);
    link(holder, lease, null);
    resize(holder, 1);
    count++;
  }

  private boolean revokeGranted(Scope scope, BooleanSupplier more) {
    for (LeasedPath leased = firstGranted(scope); leased != null; leased = firstGranted(scope)) {
      while (leased.hasGranted()) {
        if (!more.getAsBoolean()) {
          return false;
        }
        revokeLease(leased.first());
      }
    }
    return true;
  }

  /**
   * Makes room for many leases at once, because an acknowledgement costs the holder a request. It
   * takes only one more lease from a holder that has yet to acknowledge others.
   */
  private void revokeOldest(CacheHolder holder) {
    int batch =
        holder.unacknowledged() > 0
            ? 1
            : Math.clamp(holder.granted / LEASES_PER_EVICTED, 1, CacheHolder.PAGE);
    for (int i = 0; i < batch && holder.oldest != null; i++) {
      revokeLease(holder.oldest);
    }
  }

  private void revokeLease(SharedLease lease) {
    if (lease.holder.removed) {
      drop(lease);
      return;
    }
    lease.leased.revoke(lease);
    removeFromGranted(lease);
    lease.holder.add(lease);
    onRevocation.accept(lease.holder);
  }

  private void removeFromGranted(SharedLease lease) {
    link(lease.holder, lease.older, lease.newer);
    lease.older = null;
    lease.newer = null;
    resize(lease.holder, -1);
    if (!lease.leased.hasGranted()) {
      granted.remove(lease.path().text());
    }
  }

  private @Nullable LeasedPath firstGranted(Scope scope) {
    LeasedPath top = granted.get(scope.path().text());
    var first = top == null && scope.subtree() ? below(granted, scope.path()).firstEntry() : null;
    return first == null ? top : first.getValue();
  }

  private @Nullable SharedLease lastIn(Scope scope) {
    var last = scope.subtree() ? below(all, scope.path()).lastEntry() : null;
    LeasedPath leased = last == null ? all.get(scope.path().text()) : last.getValue();
    return leased == null ? null : leased.last();
  }

  private void resize(CacheHolder holder, int change) {
    int before = Integer.highestOneBit(holder.granted);
    holder.granted += change;
    int after = Integer.highestOneBit(holder.granted);
    if (before != after) {
      bySize.computeIfPresent(
          before, (_, same) -> same.remove(holder) && same.isEmpty() ? null : same);
      if (after > 0) {
        bySize.computeIfAbsent(after, _ -> new LinkedHashSet<>()).add(holder);
      }
    }
  }

  /** Makes two leases neighbours in their holder's list. Null stands for an end of it. */
  private static void link(
      CacheHolder holder, @Nullable SharedLease older, @Nullable SharedLease newer) {
    if (older == null) {
      holder.oldest = newer;
    } else {
      older.newer = newer;
    }
    if (newer == null) {
      holder.newest = older;
    } else {
      newer.older = older;
    }
  }

  /** A string takes one byte per character if all are in Latin-1, and otherwise two. */
  private static long bytesOf(FilePath path) {
    String text = path.text();
    return PATH_BYTES + (text.chars().allMatch(one -> one <= 0xff) ? 1L : 2L) * text.length();
  }
}
