package io.leasefs.master.cache;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.lease.CacheLeaseTable;
import io.leasefs.master.lease.CacheLeaseTable.Holder;
import io.leasefs.master.lease.CacheLeaseTable.Scope;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.state.CacheSessionEntry;
import io.leasefs.master.state.IdentityTable;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.LeaderCheck;
import io.leasefs.master.term.LeaderContext;
import io.leasefs.master.term.ProposalGate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves cache sessions, and makes every operation and lookup wait until the leases and delegations
 * that it conflicts with have ended. Does no work while there is no session. Control loop only.
 */
public final class CacheLeases implements ProposalGate {
  private static final Logger logger = LoggerFactory.getLogger(CacheLeases.class);

  /** Short enough for a change to outlast a silent holder within one attempt of its client. */
  private static final long MAX_TTL_NANOS = 3_000_000_000L;

  /** Short enough for a lookup to outlast a silent holder within its client's timeout. */
  private static final long MAX_DELEGATION_TTL_NANOS = 10_000_000_000L;

  private static final int MAX_SESSIONS = 4_096;
  private static final long MAX_LEASE_BYTES = 32 << 20;

  /**
   * An operation or another request at the gate.
   *
   * @param blocker revokes what is in its way, and returns a holder to wait for, or null
   * @param refuse fails it instead; empty for the master's own work, which no client would repeat
   */
  private record Waiter(
      Supplier<@Nullable Holder> blocker,
      Runnable proceed,
      Optional<Consumer<LeaseFsException>> refuse,
      CompletableFuture<?> result) {}

  /** A renewal whose reply waits for revocations. */
  private record Poll(
      long acknowledged, boolean renewed, CompletableFuture<Caching.Renewal> reply) {}

  private final LeaderContext context;
  private final CacheLeaseTable table;
  private final PendingWrites pending = new PendingWrites();

  /** The requests that are not operations, and keep delegations from being granted. */
  private final PendingWrites recalling = new PendingWrites();

  private final Map<Holder, Poll> polls = new LinkedHashMap<>();
  private final Set<Holder> toNotify = new LinkedHashSet<>();

  /** Each waiter, under one of the holders that block it. */
  private final Map<Holder, List<Waiter>> waiting = new LinkedHashMap<>();

  private final DelegationGrants grants;
  private final CacheEvents events;

  /** The term in which this serves; 0 before it starts. */
  private volatile long term;

  private int opening;
  private long timerNanos = Long.MAX_VALUE;
  private int waitingChanges;
  private long revocations;
  private long delayedChanges;
  private long expiredSessions;
  private volatile CacheStats stats = CacheStats.NONE;

  public CacheLeases(LeaderContext context) {
    this.context = context;
    this.events = new CacheEvents(context);
    this.table =
        new CacheLeaseTable(
            context.settings.terms(),
            MAX_LEASE_BYTES,
            holder -> {
              revocations++;
              toNotify.add(holder);
            },
            events);
    this.grants = new DelegationGrants(context, this, table, List.of(pending, recalling));
  }

  /** Must run before the first proposal of the term. */
  public void start() {
    context.setGate(this);
    for (CacheSessionEntry session : context.read(StateView::cacheSessions)) {
      table.inherit(session, context.startNanos);
    }
    term = context.role().term();
    scheduleExpiry();
    publish();
  }

  /** Fails everything that is waiting when the term ends. */
  public void close() {
    polls.values().forEach(poll -> poll.reply().completeExceptionally(context.notServing()));
    waiting.values().stream()
        .flatMap(List::stream)
        .forEach(change -> change.result().completeExceptionally(context.notServing()));
  }

  @Override
  public CompletableFuture<Committed> pass(
      Operation operation, Function<Operation, CompletableFuture<Committed>> append) {
    if (table.sessionCount() == 0 && opening == 0) {
      // The log applies this before any session that is opened later.
      return append.apply(operation);
    }
    WriteSet writes = context.read(view -> new WriteSet(operation, view));
    pending.add(writes);
    writes.scopes.forEach(table::revoke);
    CompletableFuture<Committed> result = new CompletableFuture<>();
    enter(
        new Waiter(
            () -> blocker(operation, writes),
            () -> appendPending(writes, append.apply(operation), result),
            Authors.isFromClient(operation)
                ? Optional.of(
                    failure ->
                        appendPending(writes, CompletableFuture.failedFuture(failure), result))
                : Optional.empty(),
            result));
    return result;
  }

  private @Nullable Holder blocker(Operation operation, WriteSet writes) {
    if (Authors.delegationOf(operation).filter(this::needsNoCheck).isPresent()) {
      return null;
    }
    Predicate<Holder> isAuthor =
        holder -> context.read(view -> Authors.isFrom(holder.session(), operation, view));
    Holder sharing = table.blocker(writes.scopes, isAuthor);
    if (!table.hasDelegations()) {
      return sharing;
    }
    // What it names by id may have moved since it arrived.
    Holder delegate =
        table.recall(context.read(view -> new WriteSet(operation, view)).reach, isAuthor);
    return delegate != null ? delegate : sharing;
  }

  /**
   * The log will reject the batch of an ended session. The delegations of an inherited session have
   * kept all other leases out.
   */
  private boolean needsNoCheck(SessionId author) {
    Holder holder = table.find(author);
    return holder != null
        ? table.isInherited(holder)
        : context.read(
            view -> author.value() <= view.lastApplied() && view.cacheSession(author).isEmpty());
  }

  private void appendPending(
      WriteSet writes, CompletableFuture<Committed> appended, CompletableFuture<Committed> result) {
    var _ =
        appended.whenComplete(
            (committed, failure) -> {
              if (failure == null) {
                // A queued task would make the reply wait for the control thread.
                context.backgroundDirectly(() -> pending.remove(writes));
                result.complete(committed);
                return;
              }
              // An operation with an unknown outcome may still be applied, and the term is about
              // to end.
              if (failure instanceof LeaseFsException known
                  && known.code() != ErrorCode.OUTCOME_UNKNOWN) {
                context.background(() -> pending.remove(writes));
              }
              result.completeExceptionally(failure);
            });
  }

  /**
   * Runs a request once the delegations that it reaches have been returned. Nothing there is
   * delegated until it has ended, even if its caller gives up.
   *
   * @param holder the session whose delegations it does not recall, and without which it is fenced
   * @param request completes the future that it is given
   */
  public <T> void afterRecall(
      Function<StateView, List<Scope>> reach,
      Optional<SessionId> holder,
      CompletableFuture<T> reply,
      Consumer<CompletableFuture<T>> request) {
    Optional<Holder> own =
        holder.map(table::find).filter(one -> one.session().delegates() && !one.isEnding());
    if (holder.isPresent() && own.isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.FENCED, "the delegations of session " + holder.get() + " have ended");
    }
    WriteSet reads = context.read(view -> WriteSet.recalling(view, reach.apply(view)));
    if (reads.reach.isEmpty() || own.filter(table::isInherited).isPresent()) {
      request.accept(reply);
      return;
    }
    recalling.add(reads);
    CompletableFuture<T> ended = new CompletableFuture<>();
    var _ =
        ended.whenComplete(
            (value, failure) -> {
              context.background(() -> recalling.remove(reads));
              if (failure == null) {
                reply.complete(value);
              } else {
                reply.completeExceptionally(failure);
              }
            });
    admit(
        ended,
        () -> recall(reach, holder),
        () -> {
          if (reply.isDone()) {
            ended.cancel(false);
          } else {
            request.accept(ended);
          }
        });
  }

  /** Runs a session's lookup once other sessions have returned the path. */
  public void beforeLookup(
      Caching.Session session, FilePath path, CompletableFuture<?> reply, Runnable lookup) {
    if (table.hasDelegations()) {
      List<Scope> scope = List.of(new Scope(path, false));
      admit(reply, () -> recall(_ -> scope, Optional.of(session.id())), lookup);
    } else {
      lookup.run();
    }
  }

  /** Runs a request once the shared leases in a tree have ended. */
  void afterRevocation(FilePath directory, CompletableFuture<?> reply, Runnable request) {
    WriteSet tree = WriteSet.revoking(directory);
    if (isFull()) {
      throw tooManyWaiters();
    }
    pending.add(tree);
    tree.scopes.forEach(table::revoke);
    admit(
        reply,
        () -> table.blocker(tree.scopes, _ -> false),
        () -> {
          pending.remove(tree);
          request.run();
        });
  }

  private @Nullable Holder recall(
      Function<StateView, List<Scope>> reach, Optional<SessionId> exempt) {
    Set<Scope> scopes = context.read(view -> WriteSet.recalling(view, reach.apply(view)).reach);
    return table.recall(scopes, holder -> exempt.equals(Optional.of(holder.session().session())));
  }

  private void admit(
      CompletableFuture<?> reply, Supplier<@Nullable Holder> blocker, Runnable request) {
    if (isFull() && blocker.get() != null) {
      LeaderCheck.refuse(context, reply, tooManyWaiters());
      publish();
      return;
    }
    Runnable guarded =
        () -> {
          try {
            request.run();
          } catch (RuntimeException failure) {
            LeaderCheck.refuse(context, reply, failure);
          }
        };
    enter(new Waiter(blocker, guarded, Optional.of(reply::completeExceptionally), reply));
  }

  /** Operations need no such check, because their proposers bound them. */
  private boolean isFull() {
    return waitingChanges >= context.settings.maxPending();
  }

  private static LeaseFsException tooManyWaiters() {
    return new LeaseFsException(
        ErrorCode.BUSY, "too many requests are waiting for leases to end", "try again");
  }

  private void enter(Waiter waiter) {
    if (!proceedOrWait(waiter)) {
      delayedChanges++;
    }
    publish();
  }

  private boolean proceedOrWait(Waiter waiter) {
    Holder blocker = waiter.blocker().get();
    if (blocker != null) {
      waiting.computeIfAbsent(blocker, _ -> new ArrayList<>()).add(waiter);
      waitingChanges++;
      return false;
    }
    waiter.proceed().run();
    return true;
  }

  private void resumeChanges(Holder holder) {
    List<Waiter> waiters = waiting.remove(holder);
    if (waiters != null) {
      waitingChanges -= waiters.size();
      waiters.forEach(this::proceedOrWait);
    }
  }

  /**
   * A live holder may take longer than its waiters' timeouts. They are told to ask again, which
   * also discards the attempts that their clients have given up.
   */
  private void reportSlowReturn(Holder holder) {
    if (!holder.session().delegates()
        || table.returningNanos(holder, context.clock.nanos()) < holder.session().ttlNanos() / 2) {
      return;
    }
    List<Waiter> waiters = waiting.get(holder);
    if (waiters == null) {
      return;
    }
    var refusals = waiters.stream().flatMap(waiter -> waiter.refuse().stream()).toList();
    waiters.removeIf(waiter -> waiter.refuse().isPresent());
    waitingChanges -= refusals.size();
    LeaseFsException slow =
        new LeaseFsException(
            ErrorCode.TIMED_OUT,
            ErrorReason.WAITING_FOR_DELEGATION,
            "waiting for a mount to send its delayed changes; 'leasefs why PATH' names it");
    refusals.forEach(refuse -> refuse.accept(slow));
    publish();
  }

  /** Whether others may be waiting for this client to send its delayed changes. */
  public boolean isRecalling(ClientId client) {
    return table.isRecalling(client);
  }

  public DelegationGrants grants() {
    return grants;
  }

  /** Whether a lookup in this term may have to wait for a recall. Any thread. */
  public boolean hasDelegations(long currentTerm) {
    return term != currentTerm || table.hasDelegations();
  }

  /** Like {@link #hasDelegations}, for one scope. */
  public boolean mayBeDelegated(long currentTerm, StateView view, Scope scope) {
    return term != currentTerm
        || WriteSet.recalling(view, List.of(scope)).reach.stream().anyMatch(table::mayBeDelegated);
  }

  /** Opens a session of shared leases. */
  public void openSession(
      ClientId client,
      String name,
      int maxLeases,
      Optional<Identity> caller,
      CompletableFuture<Caching.Session> reply) {
    long ttl = Math.min(MAX_TTL_NANOS, context.settings.terms().ttlNanos());
    open(
        new Operation.OpenCacheSession(context.role().term(), client, name, ttl, caller),
        maxLeases,
        reply,
        entry -> reply.complete(new Caching.Session(entry.session(), client, ttl, 1)));
  }

  /** Opens a session of delegations. It has the TTL of a lock, because its holder grants locks. */
  public void openDelegationSession(
      ClientId client,
      String name,
      Optional<Identity> caller,
      CompletableFuture<Delegating.Session> reply) {
    context.require(Feature.DELEGATIONS);
    long ttl = Math.min(MAX_DELEGATION_TTL_NANOS, context.settings.terms().ttlNanos());
    open(
        new Operation.OpenCacheSession(context.role().term(), client, name, ttl, caller, true),
        Delegating.MAX_HELD,
        reply,
        entry ->
            reply.complete(
                new Delegating.Session(
                    new Caching.Session(entry.session(), client, ttl),
                    entry.firstId().orElseThrow())));
  }

  /** Logs a session, so that later leaders know of it before it holds a lease. */
  private void open(
      Operation.OpenCacheSession operation,
      int maxLeases,
      CompletableFuture<?> reply,
      Consumer<CacheSessionEntry> opened) {
    if (maxLeases < 1 || operation.name().length() > Caching.MAX_NAME_CHARS) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "a cache needs room for at least one entry, and a name of at most "
              + Caching.MAX_NAME_CHARS
              + " characters");
    }
    if (table.sessionCount() + opening >= MAX_SESSIONS) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "the master already serves " + MAX_SESSIONS + " caching clients",
          "continue without a cache");
    }
    context.read(
        view -> {
          view.identities().checkRoom(IdentityTable.SessionKind.CACHE, operation.creator());
          return true;
        });
    opening++;
    context.propose(
        operation,
        reply,
        (committed, failure) -> {
          opening--;
          if (committed == null || !committed.result().isApplied()) {
            reply.completeExceptionally(failure != null ? failure : context.notServing());
            return;
          }
          SessionId id = new SessionId(committed.ordinal());
          CacheSessionEntry entry = context.read(view -> view.cacheSession(id)).orElse(null);
          if (entry == null) {
            reply.completeExceptionally(context.notServing()); // A later leader has ended it.
            return;
          }
          events.opened(table.open(entry, maxLeases, context.clock.nanos()));
          scheduleExpiry();
          publish();
          opened.accept(entry);
        });
  }

  /** Takes acknowledgements at once, and replies only after leadership has been confirmed. */
  public void renewSession(
      Caching.Session session, long acknowledged, CompletableFuture<Caching.Renewal> reply) {
    Holder holder = findActive(session);
    if (holder == null) {
      LeaderCheck.answer(
          context,
          reply,
          () -> {
            renewInherited(session);
            reply.complete(Caching.Renewal.ENDED);
          });
      return;
    }
    Poll poll =
        new Poll(acknowledged, table.renew(holder, acknowledged, context.clock.nanos()), reply);
    resumeChanges(holder);
    publish();
    context.afterBarrier(
        (leading, failure) -> {
          if (!leading) {
            reply.completeExceptionally(failure != null ? failure : context.notServing());
          } else if (findActive(session) == null) {
            reply.complete(Caching.Renewal.ENDED);
          } else {
            park(holder, poll, session.pollNanos());
            reportSlowReturn(holder);
          }
        });
  }

  private void renewInherited(Caching.Session session) {
    Holder holder = find(session);
    if (holder != null && table.isInherited(holder) && !holder.isEnding()) {
      table.renewInherited(holder, context.clock.nanos());
      reportSlowReturn(holder);
    }
  }

  private void park(Holder holder, Poll poll, long nanos) {
    answerPoll(holder);
    polls.put(holder, poll);
    if (holder.revocations() > poll.acknowledged()) {
      answerPoll(holder);
      return;
    }
    context.after(
        nanos,
        () -> {
          if (poll.equals(polls.get(holder))) {
            answerPoll(holder);
          }
        });
  }

  private void answerPoll(Holder holder) {
    Poll poll = polls.remove(holder);
    if (poll != null) {
      poll.reply()
          .complete(
              new Caching.Renewal(
                  false,
                  poll.renewed(),
                  table.send(holder, poll.acknowledged(), context.clock.nanos())));
    }
  }

  public void closeSession(Caching.Session session) {
    Holder holder = find(session);
    if (holder != null && !holder.isEnding()) {
      events.closed(holder);
      end(List.of(holder), false);
    }
  }

  /** Ends shared leases that the author of a change has dropped. */
  public void release(Caching.Release release) {
    Holder holder = findActive(release.session());
    if (holder != null && !holder.session().delegates()) {
      table.release(holder, release.session().releases(), release.released());
    }
  }

  /** Leases the result of a lookup, which was read from this view, if nothing can change it. */
  public Caching.Lookup lease(
      Caching.Session session, StateView view, FilePath path, Optional<FileLayout> found) {
    Holder holder = findActive(session);
    if (holder == null) {
      return new Caching.Lookup(found, false, 0);
    }
    if (holder.session().delegates()) {
      FilePath canonical = PendingWrites.leadsTo(view, path);
      boolean held = table.isDelegatedTo(holder, canonical) && view.isPlain(canonical);
      return new Caching.Lookup(found, held, holder.revocations());
    }
    table.release(holder, session.releases(), List.of()); // A late release must not end this lease.
    boolean leased =
        view.isCacheable(path)
            && !pending.mayChange(view, path, found.map(FileLayout::status))
            && table.grant(holder, path);
    context.background(this::publish); // outside the state's lock
    return new Caching.Lookup(found, leased, holder.revocations());
  }

  public List<Caching.Holder> holders(FilePath path) {
    return table.describe(path, context.clock.nanos());
  }

  public List<ClientLease> listDelegations(String after) {
    return table.listDelegations(after, context.clock.nanos());
  }

  public List<ClientLease> listShared() {
    return table.listShared(context.clock.nanos());
  }

  /** Any thread. */
  public CacheStats stats() {
    return stats;
  }

  /** A session that may obtain leases. */
  @Nullable Holder findActive(Caching.Session session) {
    Holder holder = find(session);
    return holder == null || table.isInherited(holder) || holder.isEnding() ? null : holder;
  }

  private @Nullable Holder find(Caching.Session session) {
    Holder holder = table.find(session.id());
    return holder != null
            && holder.session().client().equals(session.client())
            && holder.session().ttlNanos() == session.ttlNanos()
        ? holder
        : null;
  }

  private void scheduleExpiry() {
    scheduleExpiry(table.nextExpiry().orElse(Long.MAX_VALUE));
  }

  private void scheduleExpiry(long due) {
    if (due < timerNanos) {
      timerNanos = due;
      context.after(
          Math.max(0, due - context.clock.nanos()),
          () -> {
            if (timerNanos == due) {
              expire();
            }
          });
    }
  }

  private void expire() {
    timerNanos = Long.MAX_VALUE;
    long now = context.clock.nanos();
    long excused = context.pauses.excusedNanos(now);
    List<Holder> expired = table.expired(now - excused);
    for (Holder holder : expired) {
      expiredSessions++;
      events.expired(holder);
      logger.info(
          "cache session expired client={} waitingChanges={}",
          holder.session().client(),
          waiting.getOrDefault(holder, List.of()).size());
    }
    if (!expired.isEmpty()) {
      end(expired, true);
    }
    if (excused > 0) {
      scheduleExpiry(now + context.settings.terms().heartbeatNanos() / 2);
    } else {
      scheduleExpiry();
    }
  }

  /** Delegations last until their end is logged, because only that fences the holder. */
  private void end(List<Holder> holders, boolean expired) {
    for (Holder holder : holders) {
      if (holder.session().delegates()) {
        table.markEnding(holder);
      } else {
        table.remove(holder);
      }
      Poll poll = polls.remove(holder);
      if (poll != null) {
        poll.reply().complete(Caching.Renewal.ENDED);
      }
    }
    logEnd(holders, expired && holders.stream().anyMatch(Holder::isEnding));
    holders.forEach(this::resumeChanges);
    publish();
  }

  private void logEnd(List<Holder> holders, boolean expiresOpenings) {
    context.propose(
        new Operation.EndCacheSessions(
            holders.stream().map(holder -> holder.session().session()).toList(), expiresOpenings),
        (committed, _) -> {
          if (committed == null) {
            context.after(MAX_TTL_NANOS, () -> logEnd(holders, expiresOpenings));
            return;
          }
          List<Holder> fenced = holders.stream().filter(Holder::isEnding).toList();
          fenced.forEach(table::remove);
          fenced.forEach(this::resumeChanges);
          publish();
        });
  }

  /** Sends new revocations and updates the statistics. */
  void publish() {
    toNotify.forEach(this::answerPoll);
    toNotify.clear();
    stats =
        new CacheStats(
            table.sessionCount(),
            table.leaseCount(),
            waitingChanges,
            revocations,
            delayedChanges,
            expiredSessions,
            events.stats());
  }
}
