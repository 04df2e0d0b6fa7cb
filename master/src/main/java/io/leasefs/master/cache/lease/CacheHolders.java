package io.leasefs.master.cache.lease;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.CacheSessionEntry;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The cache sessions of one term, and when each expires. Reads no clock. */
public final class CacheHolders {
  private final LeaseTerms terms;
  private final Map<SessionId, CacheHolder> bySession = new LinkedHashMap<>();

  /** Sessions with one TTL expire in the order of their renewals. There are only a few TTLs. */
  private final Map<Long, SequencedSet<CacheHolder>> expiringByTtl = new TreeMap<>();

  /** By the part of the client's id that its writers share. */
  private final ListMultimap<Long, CacheHolder> delegatingByClient = ArrayListMultimap.create();

  private final SequencedSet<CacheHolder> inheritedSharing = new LinkedHashSet<>();
  private final SequencedSet<CacheHolder> inheritedDelegating = new LinkedHashSet<>();
  private volatile boolean inheritsDelegations;

  CacheHolders(LeaseTerms terms) {
    this.terms = terms;
  }

  public CacheHolder open(CacheSessionEntry session, int maxLeases, long now) {
    CacheHolder holder = new CacheHolder(session, maxLeases, /* inherited= */ false, now);
    add(holder);
    return holder;
  }

  /** Adds a session that an earlier leader may have renewed until now. */
  public void inherit(CacheSessionEntry session, long now) {
    CacheHolder holder = new CacheHolder(session, 0, /* inherited= */ true, now);
    add(holder);
    (session.delegates() ? inheritedDelegating : inheritedSharing).add(holder);
    inheritsDelegations = !inheritedDelegating.isEmpty();
  }

  public @Nullable CacheHolder find(SessionId session) {
    return bySession.get(session);
  }

  public int count() {
    return bySession.size();
  }

  public int inheritedCount() {
    return inheritedSharing.size() + inheritedDelegating.size();
  }

  /** Whether a session of this client has delegations to flush or return. */
  public boolean isRecalling(ClientId client) {
    return delegatingByClient.get(client.high()).stream()
        .anyMatch(holder -> holder.unacknowledged() > 0 || holder.isInherited());
  }

  /** Stops renewing a session and counting its time. Its leases last until it is removed. */
  public void markEnding(CacheHolder holder) {
    holder.ending = true;
    expiringWith(holder).remove(holder);
  }

  /** The session that expired first; null if none has expired. */
  public @Nullable CacheHolder firstExpired(long now) {
    return nextToExpire().filter(holder -> now >= holder.endNanos).orElse(null);
  }

  /** {@link Long#MAX_VALUE} if no session can expire. */
  public long nextExpiry() {
    return nextToExpire().map(holder -> holder.endNanos).orElse(Long.MAX_VALUE);
  }

  void extend(CacheHolder holder, long now) {
    holder.endNanos = now + terms.grantorValidityNanos(holder.session().ttlNanos());
    expiringWith(holder).addLast(holder);
  }

  void remove(CacheHolder holder) {
    holder.removed = true;
    bySession.remove(holder.session().session());
    expiringWith(holder).remove(holder);
    delegatingByClient.remove(holder.session().client().high(), holder);
    inheritedSharing.remove(holder);
    inheritedDelegating.remove(holder);
    inheritsDelegations = !inheritedDelegating.isEmpty();
  }

  Collection<CacheHolder> all() {
    return bySession.values();
  }

  Iterable<CacheHolder> inherited() {
    return Iterables.concat(inheritedSharing, inheritedDelegating);
  }

  /** Any thread. */
  boolean inheritsDelegations() {
    return inheritsDelegations;
  }

  @Nullable CacheHolder lastInheritedSharing() {
    return inheritedSharing.isEmpty() ? null : inheritedSharing.getLast();
  }

  @Nullable CacheHolder lastInheritedDelegating(Predicate<CacheHolder> exempt) {
    for (CacheHolder holder : inheritedDelegating.reversed()) {
      if (!exempt.test(holder)) {
        return holder;
      }
    }
    return null;
  }

  private void add(CacheHolder holder) {
    bySession.put(holder.session().session(), holder);
    if (holder.session().delegates()) {
      delegatingByClient.put(holder.session().client().high(), holder);
    }
    extend(holder, holder.openedNanos);
  }

  private SequencedSet<CacheHolder> expiringWith(CacheHolder holder) {
    return expiringByTtl.computeIfAbsent(holder.session().ttlNanos(), _ -> new LinkedHashSet<>());
  }

  private Optional<CacheHolder> nextToExpire() {
    return expiringByTtl.values().stream()
        .filter(holders -> !holders.isEmpty())
        .map(SequencedSet::getFirst)
        .min(Comparator.comparingLong(holder -> holder.endNanos));
  }
}
