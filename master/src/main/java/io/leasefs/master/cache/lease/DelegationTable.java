package io.leasefs.master.cache.lease;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating.Demand;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Grants and recalls the delegations of one term. Reads no clock. */
public final class DelegationTable {
  /** An upper estimate of the memory of one delegation, without its path. */
  private static final int DELEGATION_BYTES = 512;

  /** A delegation revokes at most this many leases of other clients. More show that they read. */
  private static final int MAX_FOREIGN_LEASES = 256;

  /** The same after a first recall for readers, whose leases may be those of one long listing. */
  private static final int MAX_LISTED_LEASES = 16_384;

  /** Learns what happens to delegations. It must not change the table. */
  public interface Listener {
    default void granted(CacheHolder holder, FilePath directory) {}

    default void recalled(CacheHolder holder, FilePath directory) {}

    default void ended(CacheHolder holder, FilePath directory) {}
  }

  final DelegationIndex all = new DelegationIndex();

  /** Those that are not recalled, so that recalling a tree can stop and continue. */
  private final DelegationIndex granted = new DelegationIndex();

  private final NavigableMap<Long, Delegation> byGrant = new TreeMap<>();
  private final RecentChanges recentChanges = new RecentChanges();
  private final ReaderPriority readerPriority = new ReaderPriority();
  private final CacheHolders holders;
  private final SharedLeases shared;
  private final long maxBytes;
  private final Consumer<CacheHolder> onRevocation;
  private final Listener listener;
  private long bytes;
  private long grants;
  private long lookups;

  DelegationTable(
      CacheHolders holders,
      SharedLeases shared,
      long maxBytes,
      Consumer<CacheHolder> onRevocation,
      Listener listener) {
    this.holders = holders;
    this.shared = shared;
    this.maxBytes = maxBytes;
    this.onRevocation = onRevocation;
    this.listener = listener;
  }

  /** Whether any directory may be delegated. Any thread. */
  public boolean mayHaveAny() {
    return holders.inheritsDelegations() || !all.isEmpty();
  }

  /** Whether an access to this scope may have to wait for a recall. Any thread. */
  public boolean mayBeDelegated(Scope scope) {
    // From the bottom up, because a wider delegation may be replacing narrower ones.
    return holders.inheritsDelegations()
        || all.below(scope).iterator().hasNext()
        || all.containing(scope.path()) != null;
  }

  /** This holder's delegation that contains the path, recalled or not. */
  public Optional<FilePath> delegationOf(CacheHolder holder, FilePath path) {
    return Optional.ofNullable(all.containing(path))
        .filter(one -> one.holder.equals(holder))
        .map(one -> one.directory);
  }

  /**
   * Records that a client wants a shared lease on a path. Recalls a delegation that has prevented
   * too many of them.
   */
  public void countRead(CacheHolder reader, FilePath path, long now) {
    Delegation above = all.containing(path);
    if (above == null) {
      readerPriority.read(path, reader.session(), now);
    } else if (above.pressure != null
        && !above.holder.session().isOf(reader.session().client())
        && !recentChanges.outweighLookup(path, now)
        && above.pressure.isExcessiveAfterRefusedLease(
            readerPriority.wasRecalled(above.directory, now), now)) {
      demandReturn(above, Demand.RETURN);
      readerPriority.recalled(above.directory, reader.session(), now);
    }
  }

  /** Whether a directory can and should be delegated once its shared leases have ended. */
  public boolean mayDelegate(CacheHolder holder, FilePath directory, long now) {
    int maxForeignLeases =
        readerPriority.wasRecalledOnce(directory, now) ? MAX_LISTED_LEASES : MAX_FOREIGN_LEASES;
    return !readerPriority.refuses(directory, holder.session().client(), now)
        && isAvailable(holder, directory)
        && !shared.hasMoreForeign(directory, holder.session().client(), maxForeignLeases);
  }

  /**
   * Grants a delegation in place of the holder's own ones there, unless anything else is leased.
   */
  public boolean delegate(CacheHolder holder, FilePath directory, boolean flushable) {
    Scope tree = Scope.ofSubtree(directory);
    if (!isAvailable(holder, directory) || shared.hasAny(tree)) {
      return false;
    }
    List<Delegation> replaced = List.copyOf(all.reachedBy(tree));
    grants++;
    long firstGrant = replaced.stream().mapToLong(one -> one.firstGrant).min().orElse(grants);
    Delegation delegation = new Delegation(holder, directory, grants, firstGrant);
    delegation.pressure = flushable ? new ReadPressure() : null;
    all.add(delegation);
    byGrant.put(delegation.grant, delegation);
    granted.add(delegation);
    replaced.forEach(this::drop);
    List<Delegation> kept = holder.delegations.stream().filter(one -> !one.recalled).toList();
    if (kept.size() >= holder.maxLeases) {
      demandReturn(kept.getFirst(), Demand.YIELD);
    }
    holder.delegations.add(delegation);
    bytes += bytesOf(directory);
    listener.granted(holder, directory);
    return true;
  }

  /**
   * Recalls the delegations that an access to these scopes reaches. Returns what the access must
   * wait for; null if it may proceed.
   *
   * @param more is asked before each recall
   */
  public @Nullable Blocker recall(
      Collection<Scope> scopes,
      Predicate<CacheHolder> exempt,
      Function<CacheHolder, Demand> demand,
      BooleanSupplier more,
      long now) {
    Set<FilePath> changedByHolders = new LinkedHashSet<>();
    for (Scope scope : scopes) {
      for (Delegation one : granted.reachedBy(scope)) {
        if (exempt.test(one.holder)) {
          changedByHolders.add(scope.path());
          Optional.ofNullable(one.pressure).ifPresent(ReadPressure::changed);
        } else if (more.getAsBoolean()) {
          demandReturn(one, demand.apply(one.holder));
        } else {
          return Blocker.Work.UNFINISHED;
        }
      }
    }
    changedByHolders.forEach(path -> recentChanges.add(path, now));
    for (Scope scope : scopes) {
      for (Delegation one : all.reachedBy(scope).reversed()) {
        if (!exempt.test(one.holder)) {
          return one.holder;
        }
      }
    }
    return scopes.isEmpty() ? null : holders.lastInheritedDelegating(exempt);
  }

  /** Begins a lookup, which may belong to a session. */
  public FlushRequest flushFor(Optional<Caching.Session> reader) {
    lookups++;
    return new FlushRequest(this, holders, reader, lookups, grants);
  }

  /**
   * Demands a flush or a return for this lookup. Readers share a flush until it has been sent.
   *
   * @param byOwnClient a holder that asks for shared leases there has stopped using the delegation
   */
  void demandFlush(Delegation delegation, long lookup, boolean byOwnClient, long now) {
    if (!delegation.flushingFor.isEmpty() && delegation.flushingFor.getLast() >= lookup) {
      return;
    }
    CacheHolder holder = delegation.holder;
    ReadPressure pressure = delegation.pressure;
    if (delegation.lastFlush > holder.sent()) {
      delegation.flushingFor.removeLast();
      delegation.flushingFor.addLast(lookups);
    } else if (pressure == null || byOwnClient || pressure.isExcessiveAfterFlush(now)) {
      demandReturn(delegation, Demand.RETURN);
    } else {
      holder.add(new CacheRevocation.Recall(delegation, Demand.FLUSH));
      delegation.lastFlush = holder.revocations();
      delegation.flushingFor.addLast(lookups);
      onRevocation.accept(holder);
    }
  }

  long grants() {
    return grants;
  }

  Collection<Delegation> grantedAfter(long grant) {
    return byGrant.tailMap(grant, /* inclusive= */ false).values();
  }

  void acknowledged(CacheRevocation.Recall recall) {
    if (recall.demand() == Demand.FLUSH) {
      recall.delegation().flushedFor = recall.delegation().flushingFor.removeFirst();
    } else {
      drop(recall.delegation());
    }
  }

  void end(CacheHolder holder) {
    List.copyOf(holder.delegations).forEach(this::drop);
  }

  /** Whether only shared leases can prevent a delegation. */
  private boolean isAvailable(CacheHolder holder, FilePath directory) {
    for (Delegation one : all.reachedBy(Scope.ofSubtree(directory))) {
      if (!one.holder.equals(holder) || one.recalled || !one.directory.isWithin(directory)) {
        return false;
      }
    }
    return holders.inheritedCount() == 0
        && bytes + bytesOf(directory) <= maxBytes
        && holder.delegations.stream().filter(one -> one.recalled).count() < holder.maxLeases;
  }

  private void demandReturn(Delegation delegation, Demand demand) {
    if (!delegation.recalled) {
      delegation.recalled = true;
      delegation.pressure = null;
      granted.remove(delegation);
      delegation.holder.add(new CacheRevocation.Recall(delegation, demand));
      onRevocation.accept(delegation.holder);
      listener.recalled(delegation.holder, delegation.directory);
    }
  }

  private void drop(Delegation delegation) {
    delegation.ended = true;
    all.remove(delegation);
    byGrant.remove(delegation.grant);
    granted.remove(delegation);
    delegation.holder.delegations.remove(delegation);
    bytes -= bytesOf(delegation.directory);
    listener.ended(delegation.holder, delegation.directory);
  }

  private static long bytesOf(FilePath directory) {
    return DELEGATION_BYTES + 6L * directory.text().length();
  }
}
