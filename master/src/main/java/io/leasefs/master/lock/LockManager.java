package io.leasefs.master.lock;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.LockApi.LockStatus;
import io.leasefs.common.api.LockApi.RangeRequest;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LockLimits;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.LockUpdate;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.EvictedClients;
import io.leasefs.master.state.IdentityTable;
import io.leasefs.master.state.LockTable;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.HeapGuard;
import io.leasefs.master.term.LeaderCheck;
import io.leasefs.master.term.PauseDetector;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Serves the requests of {@code LockApi} during one term. Control loop only.
 *
 * <p>A request that can only join a queue is not urgent, so it waits briefly to share the log write
 * of the next release. A contended lock therefore costs one write per hand-over.
 */
public final class LockManager {
  private static final int MAX_SESSIONS = 40_000;
  private static final int MAX_CLAIMS = 100_000;
  private static final int MAX_RANGES = 100_000;
  private static final int MAX_RANGES_PER_NAME = 4_096;
  private static final int MAX_BATCH = 256;
  private static final long BATCH_DELAY_NANOS = 20_000_000;
  private static final long MAX_WAIT_NANOS = 60_000_000_000L;

  private record Pending(LockUpdate update, CompletableFuture<?> reply, Runnable onApplied) {}

  private final ControlSettings settings;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final LeaderCheck leaderCheck;
  private final TermTasks tasks;
  private final HeapGuard heap;
  private final PauseDetector pauses;
  private final LockExpiry expiry;
  private final LockEvents lockEvents;
  private final WaitingRequests<ClaimId, Long> acquirers = new WaitingRequests<>();
  private final WaitingRequests<String, Optional<LockStatus>> observers = new WaitingRequests<>();
  private final WaitingRequests<String, Optional<LockRange>> rangeTests = new WaitingRequests<>();
  private final EndingSessions ending = new EndingSessions();
  private final List<Pending> batch = new ArrayList<>();
  private long flushDeadline = Long.MAX_VALUE;

  public LockManager(
      TermContext context,
      Proposer log,
      LeaderCheck leaderCheck,
      HeapGuard heap,
      PauseDetector pauses) {
    this.settings = context.settings();
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.leaderCheck = leaderCheck;
    this.tasks = context.tasks();
    this.heap = heap;
    this.pauses = pauses;
    this.lockEvents = new LockEvents(context);
    this.expiry = new LockExpiry(settings.terms());
  }

  /** Adopts the sessions of earlier terms. */
  public void start() {
    for (LockTable.Session session : read(LockTable::sessions)) {
      expiry.add(session.id(), session.ttlNanos(), session.elapsedNanos(), term.startNanos());
    }
  }

  /** Starts timing a session that was proposed in an earlier term, unless it is timed already. */
  public void adopt(SessionId id) {
    if (!expiry.knows(id)) {
      read(locks -> locks.session(id))
          .ifPresent(session -> expiry.add(id, session.ttlNanos(), 0, clock.nanos()));
    }
  }

  /** Sends all waiting clients to the next leader. */
  public void close() {
    LeaseFsException failure = term.notServing();
    fail(batch, failure);
    acquirers.failAll(failure);
    observers.failAll(failure);
    rangeTests.failAll(failure);
  }

  public void tick(long now) {
    if (now >= Math.min(flushDeadline, expiry.nextDeadline())) {
      flush();
    }
    acquirers.expire(now);
    observers.expire(now);
    rangeTests.expire(now);
  }

  public long nextDeadline() {
    return Math.min(
        Math.min(flushDeadline, expiry.nextDeadline()),
        Math.min(
            acquirers.nextDeadline(),
            Math.min(observers.nextDeadline(), rangeTests.nextDeadline())));
  }

  public void openSession(
      String owner,
      long ttlNanos,
      boolean detached,
      Optional<ClientKey> client,
      Optional<Identity> caller,
      CompletableFuture<SessionId> reply) {
    LockLimits.checkOwner(owner);
    LockLimits.checkTtl(Duration.ofNanos(ttlNanos));
    metadata.read(view -> {
      view.identities().checkRoom(IdentityTable.SessionKind.LOCK, caller);
      return true;
    });
    checkNotEvicted(client, ErrorCode.FENCED);
    requireRoom(read(LockTable::sessionCount), MAX_SESSIONS, "lock sessions");
    log.proposeFor(
        reply,
        new Operation.OpenLockSession(owner, ttlNanos, detached, caller, client),
        value -> {
          SessionId id = ((OperationResult.Registered) value).session();
          expiry.add(id, ttlNanos, 0, clock.nanos());
          reply.complete(id);
        });
  }

  private void checkNotEvicted(Optional<ClientKey> client, ErrorCode code) {
    if (client.isPresent() && metadata.read(view -> view.evicted().contains(client.get()))) {
      throw EvictedClients.refusal(code, client.get());
    }
  }

  /** The time until a session expires unless it is renewed. */
  public long remainingNanos(SessionId session) {
    return expiry.remainingNanos(session, clock.nanos());
  }

  /** Logs the client of a session that began below feature level 4. */
  private void recordClient(SessionId id, Optional<ClientKey> named) {
    if (read(locks -> locks.session(id).isPresent() && locks.clientOf(id).isEmpty())) {
      named.ifPresent(
          client -> log(new LockUpdate.SetClient(id, client), new CompletableFuture<>()));
    }
  }

  public void renew(
      SessionId session, Optional<ClientKey> client, CompletableFuture<List<Long>> reply) {
    recordClient(session, client);
    checkNotEvicted(
        read(locks -> locks.clientOf(session)).or(() -> client), ErrorCode.UNKNOWN_SESSION);
    long now = clock.nanos();
    boolean renewed = expiry.renew(session, now);
    Runnable answer =
        () ->
            read(locks -> locks.revoked(session))
                .filter(_ -> renewed)
                .ifPresentOrElse(
                    reply::complete, () -> reply.completeExceptionally(ended(session)));
    if (expiry.needsReset(session)) {
      log(
          new LockUpdate.Elapsed(session, 0),
          reply,
          () -> {
            expiry.resetApplied(session, now);
            answer.run();
          });
    } else {
      whenCurrent(reply, answer);
    }
  }

  public void closeSession(SessionId session, CompletableFuture<Void> reply) {
    log(new LockUpdate.EndSession(session), reply);
  }

  public void acquire(LockRequest request, long waitNanos, CompletableFuture<Long> reply) {
    LockLimits.checkName(request.name());
    LockLimits.checkValue(request.value());
    long deadline = deadline(waitNanos);
    Runnable await =
        () ->
            acquirers.add(
                request.claim(),
                deadline,
                () -> read(locks -> tokenOf(locks, request)),
                token -> token != 0 || !request.queue(),
                reply);
    if (read(locks -> locks.claim(request.name(), request.claim())).isPresent()) {
      whenCurrent(reply, await);
      return;
    }
    requireRoom(
        read(locks -> locks.heldCount() + locks.waiterCount()),
        MAX_CLAIMS,
        "lock holders and waiters");
    Pending pending = new Pending(new LockUpdate.Acquire(request), reply, await);
    batch.add(pending);
    if (canWait(pending) && batch.size() < MAX_BATCH) {
      flushDeadline = Math.min(flushDeadline, clock.nanos() + BATCH_DELAY_NANOS);
    } else {
      flush();
    }
  }

  public void release(String name, ClaimId claim, CompletableFuture<Void> reply) {
    LockLimits.checkName(name);
    log(new LockUpdate.Release(name, claim), reply);
  }

  public void revoke(String name, long token, CompletableFuture<Void> reply) {
    LockLimits.checkName(name);
    read(locks -> locks.holder(name))
        .map(holder -> holder.id().session())
        .ifPresent(session -> {
          var _ = reply.thenRun(() -> forgetIfEnded(session));
        });
    log(new LockUpdate.Revoke(name, token), reply);
  }

  private void forgetIfEnded(SessionId session) {
    if (read(locks -> locks.session(session)).isEmpty()) {
      expiry.remove(session);
    }
  }

  public void get(
      String name, long knownToken, long waitNanos, CompletableFuture<Optional<LockStatus>> reply) {
    LockLimits.checkName(name);
    long deadline = deadline(waitNanos);
    whenCurrent(
        reply,
        () ->
            observers.add(
                name,
                deadline,
                () -> read(locks -> locks.holder(name).map(holder -> status(locks, holder))),
                lock -> waitNanos <= 0 || lock.map(LockStatus::token).orElse(0L) != knownToken,
                reply));
  }

  public void list(String after, int limit, CompletableFuture<List<LockStatus>> reply) {
    int size = Math.clamp(limit, 1, LockLimits.PAGE);
    Function<LockTable, List<LockStatus>> page =
        locks -> locks.holders(after, size).stream().map(holder -> status(locks, holder)).toList();
    whenCurrent(reply, () -> reply.complete(read(page)));
  }

  /** Reads a listing for operators. */
  public List<ClientLease> describe(Function<LockListing, List<ClientLease>> page) {
    long now = clock.nanos();
    return metadata.read(
        view -> page.apply(new LockListing(view, session -> expiry.remainingNanos(session, now))));
  }

  /** A refused request is logged too, so that a delayed copy of it cannot take the lock later. */
  public void setRange(RangeRequest request, CompletableFuture<Optional<LockRange>> reply) {
    String name = request.name();
    LockLimits.checkName(name);
    LockLimits.checkRange(request.range());
    if (read(locks -> locks.ranges().addsRange(name, request.claim().session(), request.range()))) {
      requireRoom(read(locks -> locks.ranges().count()), MAX_RANGES, "range locks");
      requireRoom(
          read(locks -> locks.ranges().count(name)), MAX_RANGES_PER_NAME, "ranges of one name");
    }
    log(
        new LockUpdate.SetRange(request),
        reply,
        () -> {
          try {
            reply.complete(read(locks -> conflictOf(locks, request)));
          } catch (LeaseFsException failure) {
            reply.completeExceptionally(failure);
          }
        });
  }

  public void testRange(
      SessionId session,
      String name,
      LockRange range,
      long waitNanos,
      CompletableFuture<Optional<LockRange>> reply) {
    LockLimits.checkName(name);
    LockLimits.checkRange(range);
    long deadline = deadline(waitNanos);
    whenCurrent(
        reply,
        () ->
            rangeTests.add(
                name,
                deadline,
                () -> read(locks -> locks.ranges().conflict(name, session, range)),
                conflict -> waitNanos <= 0 || conflict.isEmpty(),
                reply));
  }

  /** The outcome of a range request that has been applied. */
  private static Optional<LockRange> conflictOf(LockTable locks, RangeRequest request) {
    SessionId session = request.claim().session();
    if (locks.session(session).isEmpty()) {
      throw ended(session);
    }
    Optional<LockRange> conflict =
        locks.ranges().conflict(request.name(), session, request.range());
    if (conflict.isEmpty() && !locks.ranges().isSet(request.name(), session, request.range())) {
      throw new LeaseFsException(
          ErrorCode.STALE_VERSION, "lock " + request.name() + ": the request had no effect");
    }
    return conflict;
  }

  /** The outcome of a request that has been applied. */
  private static long tokenOf(LockTable locks, LockRequest request) {
    Optional<LockTable.Claim> claim = locks.claim(request.name(), request.claim());
    if (claim.isPresent()) {
      return claim.get().token();
    }
    if (locks.session(request.claim().session()).isEmpty()) {
      throw ended(request.claim().session());
    }
    if (!request.queue() && locks.holder(request.name()).isPresent()) {
      return 0;
    }
    throw new LeaseFsException(
        ErrorCode.STALE_VERSION,
        "lock " + request.name() + ": the claim was released or arrived out of order");
  }

  private LockStatus status(LockTable locks, LockTable.Claim holder) {
    LockTable.Session session = locks.session(holder.id().session()).orElseThrow();
    return new LockStatus(
        holder.name(),
        holder.token(),
        session.owner(),
        holder.value(),
        session.ttlNanos(),
        expiry.remainingNanos(session.id(), clock.nanos()),
        holder.acquiredMillis(),
        locks.waiters(holder.name()));
  }

  private boolean canWait(Pending pending) {
    return pending.update() instanceof LockUpdate.Acquire(LockRequest request)
        && request.queue()
        && read(locks -> locks.holder(request.name())).isPresent();
  }

  @SuppressWarnings("NullAway") // null is the only value of Void
  private void log(LockUpdate update, CompletableFuture<Void> reply) {
    log(update, reply, () -> reply.complete(null));
  }

  private void log(LockUpdate update, CompletableFuture<?> reply, Runnable onApplied) {
    batch.add(new Pending(update, reply, onApplied));
    flush();
  }

  /** Logs the batch together with the expiries that are due, so no expired waiter is granted. */
  private void flush() {
    List<Pending> requests = List.copyOf(batch);
    batch.clear();
    flushDeadline = Long.MAX_VALUE;
    long now = clock.nanos();
    propose(requests, expiry.due(now, pauses.excusedNanos(now)));
  }

  private void propose(List<Pending> requests, List<LockUpdate> due) {
    List<LockUpdate> updates =
        Stream.concat(requests.stream().map(Pending::update), due.stream()).toList();
    if (updates.isEmpty()) {
      return;
    }
    for (LockUpdate update : updates) {
      if (update instanceof LockUpdate.EndSession end) {
        var _ = read(locks -> ending.add(end.session(), locks));
      }
    }
    CompletableFuture<Boolean> failed = new CompletableFuture<>();
    var _ = failed.whenComplete((_, failure) -> fail(requests, failure));
    log.propose(
        new Operation.UpdateLocks(term.number(), updates, clock.wallMillis()),
        failed,
        (committed, failure) -> {
          if (committed != null && committed.result().isApplied()) {
            applied(updates, requests, due, committed.ordinal());
            return;
          }
          failed.completeExceptionally(failure != null ? failure : term.notServing());
          // Elapsed time is not retried, because a renewal may make it wrong meanwhile.
          List<LockUpdate> ends =
              due.stream().filter(LockUpdate.EndSession.class::isInstance).toList();
          tasks.after(settings.terms().heartbeatNanos(), () -> propose(List.of(), ends));
        });
  }

  private void applied(
      List<LockUpdate> updates, List<Pending> requests, List<LockUpdate> due, long ordinal) {
    Set<String> names = new LinkedHashSet<>();
    Set<String> rangeNames = new LinkedHashSet<>();
    List<ClaimId> removed = new ArrayList<>();
    for (LockUpdate update : updates) {
      switch (update) {
        case LockUpdate.Acquire c -> {
          names.add(c.request().name());
          ending.claimed(c.request().claim(), c.request().name());
        }
        case LockUpdate.Revoke c -> names.add(c.name());
        case LockUpdate.Release c -> {
          names.add(c.name());
          removed.add(c.claim());
        }
        case LockUpdate.SetRange c -> {
          rangeNames.add(c.request().name());
          ending.claimed(c.request().claim(), c.request().name());
        }
        case LockUpdate.EndSession c -> {
          expiry.remove(c.session());
          EndingSessions.Claimed claimed = ending.remove(c.session());
          names.addAll(claimed.names());
          rangeNames.addAll(claimed.names());
          removed.addAll(claimed.claims());
        }
        case LockUpdate.Elapsed _, LockUpdate.SetClient _ -> {}
      }
    }
    lockEvents.applied(names, due, ordinal);
    names.forEach(this::wake);
    removed.forEach(acquirers::wake);
    rangeNames.forEach(rangeTests::wake);
    requests.forEach(request -> request.onApplied().run());
    if (!batch.stream().allMatch(this::canWait)) {
      flush();
    }
  }

  /** Wakes the lock's holder and observers, but none of its other waiters. */
  private void wake(String name) {
    read(locks -> locks.holder(name)).ifPresent(holder -> acquirers.wake(holder.id()));
    observers.wake(name);
  }

  /** Continues once this master is known to have been the leader after the request arrived. */
  private void whenCurrent(CompletableFuture<?> reply, Runnable then) {
    leaderCheck.answer(reply, then);
  }

  private long deadline(long waitNanos) {
    return clock.nanos() + Math.clamp(waitNanos, 0, MAX_WAIT_NANOS);
  }

  private <T> T read(Function<LockTable, T> query) {
    return metadata.read(view -> query.apply(view.locks()));
  }

  private static void fail(List<Pending> requests, Throwable failure) {
    requests.forEach(request -> request.reply().completeExceptionally(failure));
  }

  private void requireRoom(int count, int limit, String what) {
    heap.admitEntry(count);
    if (count >= limit) {
      throw new LeaseFsException(
          ErrorCode.NO_SPACE,
          "the master has reached its limit of " + limit + " " + what,
          "release some locks");
    }
  }

  private static LeaseFsException ended(SessionId session) {
    return new LeaseFsException(
        ErrorCode.UNKNOWN_SESSION, "lock session " + session + " has ended");
  }
}
