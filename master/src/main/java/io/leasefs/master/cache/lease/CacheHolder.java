package io.leasefs.master.cache.lease;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.Delegating.Demand;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.CacheSessionEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One cache session at the leader, with the numbered revocations that it has yet to acknowledge.
 */
public final class CacheHolder implements Blocker {
  /** The most revocations in one reply. */
  static final int PAGE = 256;

  final int maxLeases;
  final long openedNanos;

  // Written by CacheHolders.
  long endNanos;
  boolean ending;
  boolean removed;

  // Written by SharedLeases: the list of leases that are not revoked, and the latest release.
  @Nullable SharedLease oldest;
  @Nullable SharedLease newest;
  int granted;
  long releases;

  /** Oldest first, recalled or not. Written by {@link DelegationTable}. */
  final List<Delegation> delegations = new ArrayList<>();

  private final CacheSessionEntry session;
  private final boolean inherited;
  private ArrayDeque<CacheRevocation> unacknowledged = new ArrayDeque<>(0);

  /** When each unacknowledged revocation was first sent, in order. */
  private ArrayDeque<Long> sentNanos = new ArrayDeque<>(0);

  private long acknowledged;

  CacheHolder(CacheSessionEntry session, int maxLeases, boolean inherited, long now) {
    this.session = session;
    this.maxLeases = maxLeases;
    this.inherited = inherited;
    this.openedNanos = now;
  }

  public CacheSessionEntry session() {
    return session;
  }

  /** Whether an earlier leader opened it. Its leases are unknown, so it may hold any path. */
  public boolean isInherited() {
    return inherited;
  }

  /** Whether it is over, and keeps its delegations only until that is logged. */
  public boolean isEnding() {
    return ending;
  }

  /** The directories of its delegations, recalled or not. */
  public List<FilePath> directories() {
    return delegations.stream().map(one -> one.directory).toList();
  }

  /** The number of revocations in this session so far. */
  public long revocations() {
    return acknowledged + unacknowledged.size();
  }

  /** For how long it has had something to return; 0 if it has nothing. */
  public long returningNanos(long now) {
    if (inherited) {
      return now - openedNanos;
    }
    return sentNanos.isEmpty() ? 0 : now - sentNanos.element();
  }

  /** The revocations for the reply to a renewal; none if a later renewal has overtaken it. */
  public List<FilePath> send(long acknowledgedByRenewal, long now) {
    if (acknowledgedByRenewal != acknowledged || unacknowledged.isEmpty()) {
      return List.of();
    }
    List<FilePath> page = unacknowledged.stream().limit(PAGE).map(CacheRevocation::path).toList();
    while (sentNanos.size() < page.size()) {
      sentNanos.add(now);
    }
    return page;
  }

  /** The demands of the revocations that {@link #send} has just returned. */
  public List<Demand> demands(int count) {
    return count == 0 || !session.delegates()
        ? List.of()
        : unacknowledged.stream().limit(count).map(CacheRevocation::demand).toList();
  }

  void add(CacheRevocation revocation) {
    unacknowledged.add(revocation);
  }

  /** Removes the revocations up to this number, and passes each on. */
  void acknowledge(long count, Consumer<CacheRevocation> done) {
    if (count < 0 || count > sent()) {
      throw invalid("cannot acknowledge " + count + " revocations: " + sent() + " were sent");
    }
    while (acknowledged < count) {
      done.accept(removeRevocation());
    }
  }

  /** Removes the oldest revocation, which is acknowledged or belongs to an ended session. */
  CacheRevocation removeRevocation() {
    CacheRevocation first = unacknowledged.remove();
    sentNanos.poll();
    acknowledged++;
    if (unacknowledged.isEmpty()) {
      // These queues never shrink by themselves.
      unacknowledged = new ArrayDeque<>(0);
      sentNanos = new ArrayDeque<>(0);
    }
    return first;
  }

  long acknowledged() {
    return acknowledged;
  }

  long sent() {
    return acknowledged + sentNanos.size();
  }

  int unacknowledged() {
    return unacknowledged.size();
  }

  /** The number of its leases or delegations, revoked or not. */
  public int leaseCount() {
    return session.delegates() ? delegations.size() : granted + unacknowledged.size();
  }

  public long remainingNanos(long now) {
    return ending ? 0 : Math.max(0, endNanos - now);
  }
}
