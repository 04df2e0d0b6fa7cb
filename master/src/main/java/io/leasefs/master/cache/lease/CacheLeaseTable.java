package io.leasefs.master.cache.lease;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.FilePath;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The cache leases of one term. A lease leaves the table only when its holder has acknowledged the
 * revocation, closed its session or expired. Reads no clock.
 *
 * <p>A method that may reach any number of leases asks its argument {@code more} before each, and
 * continues at the next call if that refuses. Of several holders that block a request it returns
 * the one that is likely to answer last, so that the request is checked again only a few times.
 */
public final class CacheLeaseTable {
  /** How long after a recall its holder may renew without having returned the delegation. */
  public static final long MAX_RETURN_NANOS = 120_000_000_000L;

  /** The same after a change of leader. It is shorter because every other client waits. */
  public static final long MAX_INHERITED_RETURN_NANOS = 30_000_000_000L;

  /** The paths that a request affects: one path, and possibly some below it. */
  public record Scope(FilePath path, Depth depth) {
    public enum Depth {
      PATH,
      ENTRIES,
      SUBTREE
    }

    public Scope(FilePath path, boolean subtree) {
      this(path, subtree ? Depth.SUBTREE : Depth.PATH);
    }

    public static Scope ofPath(FilePath path) {
      return new Scope(path, Depth.PATH);
    }

    public static Scope ofSubtree(FilePath path) {
      return new Scope(path, Depth.SUBTREE);
    }

    boolean subtree() {
      return depth != Depth.PATH;
    }

    boolean hasBelow(FilePath other) {
      return switch (depth) {
        case PATH -> false;
        case ENTRIES -> other.parent().equals(path);
        case SUBTREE -> other.parent().isWithin(path);
      };
    }
  }

  private final CacheHolders holders;
  private final SharedLeases shared;
  private final DelegationTable delegations;

  /**
   * Creates an empty table.
   *
   * @param maxBytes the memory for shared leases, and as much again for delegations
   * @param onRevocation must not call back into the table
   */
  public CacheLeaseTable(
      LeaseTerms terms,
      long maxBytes,
      Consumer<CacheHolder> onRevocation,
      DelegationTable.Listener listener) {
    this.holders = new CacheHolders(terms);
    this.shared = new SharedLeases(maxBytes, onRevocation);
    this.delegations = new DelegationTable(holders, shared, maxBytes, onRevocation, listener);
  }

  public CacheHolders holders() {
    return holders;
  }

  public DelegationTable delegations() {
    return delegations;
  }

  public CacheLeaseListing listing() {
    return new CacheLeaseListing(holders, shared, delegations.all);
  }

  /** Grants a shared lease if there is room. Otherwise makes room for later. */
  public boolean grant(CacheHolder holder, FilePath path) {
    return !delegations.mayBeDelegated(Scope.ofPath(path)) && shared.grant(holder, path);
  }

  /** Whether the holder has a shared lease on this path that is not revoked. */
  public boolean isGranted(CacheHolder holder, FilePath path) {
    return shared.isGranted(holder, path);
  }

  /**
   * Revokes the shared leases in these scopes. Returns what a change there must wait for; null if
   * nobody can answer from such a lease any more.
   *
   * @param exempt the inherited sessions whose delegations do not count
   */
  public @Nullable Blocker revoke(
      Collection<Scope> scopes, Predicate<CacheHolder> exempt, BooleanSupplier more) {
    Blocker known = shared.revoke(scopes, more);
    if (known != null || scopes.isEmpty()) {
      return known;
    }
    CacheHolder delegating = holders.lastInheritedDelegating(exempt);
    return delegating != null ? delegating : holders.lastInheritedSharing();
  }

  /**
   * Drops the acknowledged leases, and extends the session if that is all the holder was sent. A
   * holder of shared leases therefore keeps a change waiting only while it makes progress. A holder
   * of delegations has changes to send first, for which it gets {@link #MAX_RETURN_NANOS}.
   */
  public boolean renew(CacheHolder holder, long acknowledged, long now) {
    holder.acknowledge(acknowledged, this::acknowledged);
    if (holder.session().delegates()
        ? holder.returningNanos(now) > MAX_RETURN_NANOS
        : acknowledged < holder.sent()) {
      return false;
    }
    holders.extend(holder, now);
    return true;
  }

  /** Gives an inherited session more time to send its changes, though not to use delegations. */
  public void renewInherited(CacheHolder holder, long now) {
    if (holder.session().delegates() && holder.returningNanos(now) <= MAX_INHERITED_RETURN_NANOS) {
      holders.extend(holder, now);
    }
  }

  /** Ends leases that their holder has dropped, unless a later request has overtaken this one. */
  public void release(CacheHolder holder, long number, List<FilePath> paths) {
    shared.release(holder, number, paths);
  }

  /** Removes a session that was closed or has expired. {@link #purge} frees its shared leases. */
  public void remove(CacheHolder holder) {
    holders.remove(holder);
    if (holder.session().delegates()) {
      delegations.end(holder);
    } else {
      shared.end(holder);
    }
  }

  /** Frees the shared leases of removed sessions. Returns whether none is left. */
  public boolean purge(BooleanSupplier more) {
    return shared.purge(more);
  }

  /** Changes the memory for shared leases. Above it, each refused lease revokes others. */
  public void limitLeaseBytes(long maxBytes) {
    shared.limit(maxBytes);
  }

  /** The estimated memory of the shared leases. */
  public long leaseBytes() {
    return shared.bytes();
  }

  public int leaseCount() {
    return shared.count();
  }

  /** The entries below a directory in a map keyed by path text. */
  public static <V> NavigableMap<String, V> below(NavigableMap<String, V> map, FilePath directory) {
    String prefix = directory.isRoot() ? "" : directory.text();
    return map.subMap(
        prefix + '/',
        /* fromInclusive= */ false,
        prefix + (char) ('/' + 1),
        /* toInclusive= */ false);
  }

  private void acknowledged(CacheRevocation revocation) {
    switch (revocation) {
      case SharedLease lease -> shared.drop(lease);
      case CacheRevocation.Recall recall -> delegations.acknowledged(recall);
    }
  }
}
