package io.leasefs.master.cache;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.collect.Iterables;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.activity.ActivityTable;
import io.leasefs.master.cache.PendingRenewals.Poll;
import io.leasefs.master.cache.lease.CacheHolder;
import io.leasefs.master.cache.lease.CacheHolders;
import io.leasefs.master.cache.lease.CacheLeaseListing;
import io.leasefs.master.cache.lease.CacheLeaseTable;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.cache.lease.HolderSearch;
import io.leasefs.master.log.Operation;
import io.leasefs.master.mirror.lease.SiteLeases;
import io.leasefs.master.state.CacheSessionEntry;
import io.leasefs.master.state.EvictedClients;
import io.leasefs.master.state.IdentityTable;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.CacheLimits;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.HeapGuard;
import io.leasefs.master.term.LeaderCheck;
import io.leasefs.master.term.PauseDetector;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.Slice;
import io.leasefs.master.term.SlicedJob;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens, renews and ends cache sessions, and grants their leases. Control loop only. */
public final class CacheLeases {
  private static final Logger logger = LoggerFactory.getLogger(CacheLeases.class);

  /** Short enough for a change to outlast a silent holder within one attempt of its client. */
  private static final long MAX_TTL_NANOS = 3_000_000_000L;

  /** Short enough for a lookup to outlast a silent holder within its client's timeout. */
  private static final long MAX_DELEGATION_TTL_NANOS = 10_000_000_000L;

  /** The most sessions that are being logged, so that they leave room in the log's queue. */
  private static final int MAX_OPENING = 4_096;

  private static final long LEASE_BYTES_IN_FULL_HEAP = 32 << 20;

  private final ControlSettings settings;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final LeaderCheck leaderCheck;
  private final TermTasks tasks;
  private final PauseDetector pauses;
  private final SiteLeases sites;
  private final CacheLeaseTable table;
  private final CacheGate gate;
  private final HeapGuard heap;
  private final Waiters waiters;
  private final PendingRenewals renewals;
  private final SessionEnds ends;
  private final SlicedJob purging;
  private final DelegationGrants grants;
  private final Allowances allowances;
  private final CacheEvents cacheEvents;

  /** The term in which this serves; 0 before it starts. */
  private volatile long servedTerm;

  private int opening;
  private boolean leasesUnpublished;
  private long timerNanos = Long.MAX_VALUE;
  private long revocations;
  private long expiredSessions;
  private volatile CacheStats stats = CacheStats.NONE;

  public CacheLeases(
      TermContext context,
      Proposer log,
      LeaderCheck leaderCheck,
      HeapGuard heap,
      PauseDetector pauses,
      SiteLeases sites,
      ActivityTable activity) {
    this.settings = context.settings();
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.leaderCheck = leaderCheck;
    this.tasks = context.tasks();
    this.pauses = pauses;
    this.sites = sites;
    this.cacheEvents = new CacheEvents(context);
    this.heap = heap;
    this.renewals = new PendingRenewals(clock, tasks, this::slice);
    this.waiters = new Waiters(tasks, this::slice, this::publish);
    this.ends = new SessionEnds(log, tasks, this::removeFenced);
    this.table =
        new CacheLeaseTable(
            settings.terms(),
            settings.limits().caches().leaseBytes(),
            holder -> {
              revocations++;
              renewals.revoked(holder);
            },
            cacheEvents);
    this.purging = SlicedJob.untilDone(tasks, () -> table.purge(slice()::take));
    this.gate =
        new CacheGate(
            context,
            leaderCheck,
            table,
            () -> table.holders().count() + opening > 0,
            waiters,
            activity);
    this.grants =
        new DelegationGrants(
            context, heap, sites, this, table.delegations(), List.of(gate.pending, gate.recalling));
    this.allowances = new Allowances(term, metadata, log, this, table.delegations());
  }

  /** Must run before the first proposal of the term. */
  public void start() {
    // A site lease may end while an operation waits for a recall, so it is checked afterwards.
    log.setGate((operation, append) -> gate.pass(operation, next -> sites.pass(next, append)));
    for (CacheSessionEntry session : metadata.read(StateView::cacheSessions)) {
      table.holders().inherit(session, term.startNanos());
    }
    servedTerm = term.number();
    scheduleExpiry();
    publish();
  }

  /** Fails everything that is waiting when the term ends, each reply in a task of its own. */
  public void close() {
    for (CompletableFuture<?> reply : Iterables.concat(renewals.replies(), waiters.results())) {
      tasks.background(reply, () -> reply.completeExceptionally(term.notServing()));
    }
  }

  public CacheGate gate() {
    return gate;
  }

  /** Whether others may be waiting for this client to send its delayed changes. */
  public boolean isRecalling(ClientId client) {
    return table.holders().isRecalling(client);
  }

  /** Recalls the delegations in a tree, ahead of any renewal. Returns whether none is left. */
  public boolean recallAll(FilePath tree) {
    var blocker =
        table
            .delegations()
            .recall(
                List.of(Scope.ofSubtree(tree)),
                _ -> false,
                _ -> Delegating.Demand.RETURN,
                () -> true,
                clock.nanos());
    publish();
    return blocker == null;
  }

  public DelegationGrants grants() {
    return grants;
  }

  public CacheHolders holders() {
    return table.holders();
  }

  public CacheLeaseListing listing() {
    return table.listing();
  }

  public Allowances allowances() {
    return allowances;
  }

  /** Whether a lookup in this term may have to wait for a recall. Any thread. */
  public boolean hasDelegations(long currentTerm) {
    return servedTerm != currentTerm || table.delegations().mayHaveAny();
  }

  /** Like {@link #hasDelegations}, for one scope. */
  public boolean mayBeDelegated(long currentTerm, StateView view, Scope scope) {
    return servedTerm != currentTerm
        || WriteSet.recalling(view, List.of(scope)).reach.stream()
            .anyMatch(table.delegations()::mayBeDelegated);
  }

  /** Opens a session of shared leases. */
  public void openSession(
      ClientId client,
      String name,
      int maxLeases,
      Optional<Identity> caller,
      CompletableFuture<Caching.Session> reply) {
    long ttl = Math.min(MAX_TTL_NANOS, settings.terms().ttlNanos());
    open(
        new Operation.OpenCacheSession(
            term.number(), client, name, ttl, caller, /* delegates= */ false),
        maxLeases,
        reply,
        entry ->
            reply.complete(
                new Caching.Session(
                    entry.session(),
                    client,
                    ttl,
                    1,
                    /* cooperative= */ false,
                    /* knowsAcls= */ false)));
  }

  /** Opens a session of delegations. It has the TTL of a lock, because its holder grants locks. */
  public void openDelegationSession(
      ClientId client,
      String name,
      Optional<Identity> caller,
      CompletableFuture<Delegating.Session> reply) {
    long ttl = Math.min(MAX_DELEGATION_TTL_NANOS, settings.terms().ttlNanos());
    long askedMillis = clock.wallMillis();
    open(
        new Operation.OpenCacheSession(
            term.number(), client, name, ttl, caller, /* delegates= */ true),
        Delegating.MAX_HELD,
        reply,
        entry ->
            reply.complete(
                new Delegating.Session(
                    new Caching.Session(
                        entry.session(),
                        client,
                        ttl,
                        0,
                        /* cooperative= */ true,
                        /* knowsAcls= */ true),
                    entry.firstId().orElseThrow(),
                    new Delegating.LeaderTime(askedMillis, clock.wallMillis()))));
  }

  /** Logs a session, so that later leaders know of it before it holds a lease. */
  private void open(
      Operation.OpenCacheSession operation,
      int maxLeases,
      CompletableFuture<?> reply,
      Consumer<CacheSessionEntry> opened) {
    if (maxLeases < 1 || operation.name().length() > Caching.MAX_NAME_CHARS) {
      throw invalid(
          "a cache needs room for at least one entry, and a name of at most "
              + Caching.MAX_NAME_CHARS
              + " characters");
    }
    if (isEvicted(operation.client())) {
      throw EvictedClients.refusal(ErrorCode.FENCED, ClientKey.of(operation.client()));
    }
    requireRoom(operation.creator());
    opening++;
    log.propose(
        operation,
        reply,
        (committed, failure) -> {
          opening--;
          if (committed == null || !committed.result().isApplied()) {
            reply.completeExceptionally(failure != null ? failure : term.notServing());
            return;
          }
          SessionId id = new SessionId(committed.ordinal());
          CacheSessionEntry entry = metadata.read(view -> view.cacheSession(id)).orElse(null);
          if (entry == null) {
            reply.completeExceptionally(term.notServing()); // A later leader has ended it.
            return;
          }
          cacheEvents.opened(table.holders().open(entry, maxLeases, clock.nanos()));
          scheduleExpiry();
          publish();
          opened.accept(entry);
        });
  }

  /** Inherited sessions have room of their own, because their clients are replacing them. */
  private void requireRoom(Optional<Identity> creator) {
    CacheLimits limits = settings.limits().caches();
    int inherited = Math.min(table.holders().inheritedCount(), limits.sessions());
    if (table.holders().count() - inherited + opening >= limits.sessions()) {
      throw invalid(
          "the master already has " + limits.sessions() + " sessions of caching clients",
          "continue without a cache");
    }
    if (opening >= MAX_OPENING) {
      throw new LeaseFsException(
          ErrorCode.BUSY, "too many cache sessions are being opened", "try again");
    }
    metadata.read(view -> {
      view.identities()
          .checkRoom(IdentityTable.SessionKind.CACHE, creator, limits.sessionsPerIdentity());
      return true;
    });
  }

  /** Takes acknowledgements at once, and replies only after leadership has been confirmed. */
  public void renewSession(
      Caching.Session session, long acknowledged, CompletableFuture<Caching.Renewal> reply) {
    if (isEvicted(session.client())) {
      // Its holder then sends its delayed changes and closes it. Otherwise it expires.
      leaderCheck.answer(reply, () -> reply.complete(Caching.Renewal.ENDED));
      return;
    }
    CacheHolder holder = findActive(session);
    if (holder == null) {
      leaderCheck.answer(
          reply,
          () -> {
            renewInherited(session);
            reply.complete(Caching.Renewal.ENDED);
          });
      return;
    }
    Poll poll =
        new Poll(
            acknowledged,
            table.renew(holder, acknowledged, clock.nanos()),
            clock.wallMillis(),
            reply);
    if (holder.session().delegates()) {
      allowances.releaseReturned(holder);
    }
    waiters.resume(List.of(holder));
    publish();
    log.afterBarrier((leading, failure) -> {
      if (!leading) {
        reply.completeExceptionally(failure != null ? failure : term.notServing());
      } else if (findActive(session) == null) {
        reply.complete(Caching.Renewal.ENDED);
      } else {
        renewals.park(holder, poll, session.pollNanos());
        gate.reportSlowReturn(holder);
      }
    });
  }

  private boolean isEvicted(ClientId client) {
    return metadata.read(view -> view.evicted().contains(ClientKey.of(client)));
  }

  /** The time until a session expires unless it is renewed. */
  public long remainingNanos(SessionId session) {
    CacheHolder holder = table.holders().find(session);
    return holder == null ? 0 : holder.remainingNanos(clock.nanos());
  }

  private void renewInherited(Caching.Session session) {
    CacheHolder holder = find(session);
    if (holder != null && holder.isInherited() && !holder.isEnding()) {
      table.renewInherited(holder, clock.nanos());
      gate.reportSlowReturn(holder);
    }
  }

  public void closeSession(Caching.Session session) {
    CacheHolder holder = find(session);
    if (holder != null && !holder.isEnding()) {
      cacheEvents.closed(holder);
      end(holder, /* expired= */ false);
      afterEnding(List.of(holder));
    }
  }

  /** Ends shared leases that the author of a change has dropped. */
  public void release(Caching.Release release) {
    CacheHolder holder = findActive(release.session());
    if (holder != null && !holder.session().delegates()) {
      table.release(holder, release.session().releases(), release.released());
    }
  }

  /** Leases the result of a lookup, which was read from this view, if nothing can change it. */
  public Caching.Lookup lease(
      Caching.Session session, StateView view, FilePath path, Optional<FileLayout> found) {
    CacheHolder holder = findActive(session);
    if (holder == null) {
      return new Caching.Lookup(found, /* leased= */ false, 0);
    }
    if (holder.session().delegates()) {
      FilePath canonical = PendingWrites.leadsTo(view, path);
      List<Delegating.Condition> conditions = view.conditions(canonical);
      boolean held =
          table
                  .delegations()
                  .delegationOf(holder, canonical)
                  .filter(root -> view.isPlain(canonical, root))
                  .isPresent()
              && (session.cooperative() || conditions.isEmpty())
              && (session.knowsAcls() || session.understands(view.stat(canonical)));
      return new Caching.Lookup(found, held, holder.revocations(), conditions);
    }
    table.release(holder, session.releases(), List.of()); // A late release must not end this lease.
    boolean cacheable = view.isCacheable(path);
    if (cacheable) {
      table.delegations().countRead(holder, path, clock.nanos());
    }
    boolean leased =
        cacheable
            && !gate.pending.mayChange(view, path, found.map(FileLayout::status))
            && table.grant(holder, path);
    if (!leasesUnpublished) {
      leasesUnpublished = true;
      tasks.background(this::afterLeasing); // outside the state's lock
    }
    return new Caching.Lookup(found, leased, holder.revocations());
  }

  /**
   * Updates a result of {@link #lease} that further ones have followed in the same reply. Those may
   * have evicted leases, and a holder that heard of that first would discard the result as
   * outdated.
   */
  public Caching.Lookup upToDate(Caching.Session session, FilePath path, Caching.Lookup lookup) {
    CacheHolder holder = findActive(session);
    return holder == null || holder.revocations() == lookup.revocations()
        ? lookup
        : new Caching.Lookup(
            lookup.found(), lookup.leased() && table.isGranted(holder, path), holder.revocations());
  }

  /** Files take precedence over leases when the heap is nearly full. */
  private void afterLeasing() {
    leasesUnpublished = false;
    long maxBytes = settings.limits().caches().leaseBytes();
    table.limitLeaseBytes(
        heap.isNearlyFull() ? Math.min(maxBytes, LEASE_BYTES_IN_FULL_HEAP) : maxBytes);
    publish();
  }

  /** See {@link HolderSearch}. */
  public void findHolders(FilePath path, CompletableFuture<List<Caching.Holder>> reply) {
    continueSearch(table.listing().holdersOf(path), reply);
  }

  private void continueSearch(HolderSearch search, CompletableFuture<List<Caching.Holder>> reply) {
    if (search.advance(slice()::take)) {
      reply.complete(search.result(clock.nanos()));
    } else {
      tasks.background(reply, () -> continueSearch(search, reply));
    }
  }

  public List<ClientLease> listDelegations(String after) {
    return table.listing().delegations(after, clock.nanos());
  }

  public List<ClientLease> listShared() {
    return table.listing().sharingSessions(clock.nanos());
  }

  /** Any thread. */
  public CacheStats stats() {
    return stats;
  }

  /** A session that may obtain leases. */
  @Nullable CacheHolder findActive(Caching.Session session) {
    CacheHolder holder = find(session);
    return holder == null || holder.isInherited() || holder.isEnding() ? null : holder;
  }

  private @Nullable CacheHolder find(Caching.Session session) {
    CacheHolder holder = table.holders().find(session.id());
    return holder != null
            && holder.session().client().equals(session.client())
            && holder.session().ttlNanos() == session.ttlNanos()
        ? holder
        : null;
  }

  private void scheduleExpiry() {
    scheduleExpiry(table.holders().nextExpiry());
  }

  private void scheduleExpiry(long due) {
    if (due < timerNanos) {
      timerNanos = due;
      tasks.after(
          Math.max(0, due - clock.nanos()),
          () -> {
            if (timerNanos == due) {
              expire();
            }
          });
    }
  }

  private void expire() {
    timerNanos = Long.MAX_VALUE;
    long now = clock.nanos();
    long excused = pauses.excusedNanos(now);
    List<CacheHolder> expired = new ArrayList<>();
    Slice slice = slice();
    CacheHolder holder = table.holders().firstExpired(now - excused);
    for (; holder != null && slice.take(); holder = table.holders().firstExpired(now - excused)) {
      expiredSessions++;
      cacheEvents.expired(holder);
      logger.info(
          "cache session expired client={} waitingChanges={}",
          holder.session().client(),
          waiters.countFor(holder));
      end(holder, /* expired= */ true);
      expired.add(holder);
    }
    if (!expired.isEmpty()) {
      afterEnding(expired);
    }
    if (excused > 0 && holder == null) {
      scheduleExpiry(now + settings.terms().heartbeatNanos() / 2);
    } else {
      scheduleExpiry();
    }
  }

  /** Delegations last until their end is logged, because only that fences the holder. */
  private void end(CacheHolder holder, boolean expired) {
    if (holder.session().delegates()) {
      table.holders().markEnding(holder);
    } else {
      table.remove(holder);
      purging.runLater();
    }
    renewals.end(holder);
    ends.add(holder, expired);
  }

  private void afterEnding(List<CacheHolder> holders) {
    ends.propose();
    waiters.resume(holders);
    publish();
  }

  private void removeFenced(List<CacheHolder> logged) {
    List<CacheHolder> fenced = logged.stream().filter(CacheHolder::isEnding).toList();
    fenced.forEach(table::remove);
    waiters.resume(fenced);
    publish();
  }

  private Slice slice() {
    return new Slice(clock, settings.limits().caches().sliceItems());
  }

  /** Sends new revocations and updates the statistics. */
  void publish() {
    renewals.sendRevocations();
    stats =
        new CacheStats(
            table.holders().count(),
            table.leaseCount(),
            waiters.count(),
            revocations,
            waiters.delayed(),
            expiredSessions,
            cacheEvents.stats());
  }
}
