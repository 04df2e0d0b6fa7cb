package io.leasefs.master.cache;

import com.google.common.collect.Iterables;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.activity.ActivityTable;
import io.leasefs.master.cache.Waiters.Waiter;
import io.leasefs.master.cache.lease.Blocker;
import io.leasefs.master.cache.lease.CacheHolder;
import io.leasefs.master.cache.lease.CacheLeaseTable;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.cache.lease.FlushRequest;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.LeaderCheck;
import io.leasefs.master.term.ProposalGate;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Makes every operation and lookup wait until the leases and delegations that it conflicts with
 * have ended. Does no work while there is no session. Control loop only.
 */
public final class CacheGate implements ProposalGate {
  /** After a change of leader every mount may wait, and repeat its request while it does. */
  private static final int WAITERS_PER_SESSION = 3;

  private final ControlSettings settings;
  private final Clock clock;
  private final StateReads metadata;
  private final LeaderCheck leaderCheck;
  private final TermTasks tasks;
  private final CacheLeaseTable table;
  private final BooleanSupplier hasSessions;
  private final Waiters waiters;
  private final ActivityTable activity;
  final PendingWrites pending = new PendingWrites();

  /** The requests that are not operations, and keep delegations from being granted. */
  final PendingWrites recalling = new PendingWrites();

  /**
   * @param hasSessions also counts those that are being logged
   */
  CacheGate(
      TermContext context,
      LeaderCheck leaderCheck,
      CacheLeaseTable table,
      BooleanSupplier hasSessions,
      Waiters waiters,
      ActivityTable activity) {
    this.activity = activity;
    this.settings = context.settings();
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.leaderCheck = leaderCheck;
    this.tasks = context.tasks();
    this.table = table;
    this.hasSessions = hasSessions;
    this.waiters = waiters;
  }

  @Override
  public CompletableFuture<Committed> pass(
      Operation operation, Function<Operation, CompletableFuture<Committed>> append) {
    if (!hasSessions.getAsBoolean()) {
      // The log applies this before any session that is opened later.
      return append.apply(operation);
    }
    WriteSet writes = metadata.read(view -> new WriteSet(operation, view));
    pending.add(writes);
    CompletableFuture<Committed> result = new CompletableFuture<>();
    boolean waits =
        waiters.enter(
            new Waiter(
                more -> blocker(operation, writes, more),
                () -> appendPending(writes, append.apply(operation), result),
                Authors.isFromClient(operation)
                    ? Optional.of(failure ->
                        appendPending(writes, CompletableFuture.failedFuture(failure), result))
                    : Optional.empty(),
                result));
    if (waits) {
      Authors.callOf(operation)
          .ifPresent(call ->
              activity.recalling(
                  call.caller().map(Identity::name).orElse(""), call.id().client(), result));
    }
    return result;
  }

  private @Nullable Blocker blocker(Operation operation, WriteSet writes, BooleanSupplier more) {
    if (Authors.delegationOf(operation).filter(this::needsNoCheck).isPresent()) {
      return null;
    }
    Predicate<CacheHolder> isAuthor =
        holder -> metadata.read(view -> Authors.isFrom(holder.session(), operation, view));
    Blocker sharing = table.revoke(writes.scopes, isAuthor, more);
    if (sharing instanceof Blocker.Work || !table.delegations().mayHaveAny()) {
      return sharing;
    }
    // What it names by id may have moved since it arrived.
    Blocker delegate =
        table
            .delegations()
            .recall(
                metadata.read(view -> new WriteSet(operation, view)).reach,
                isAuthor,
                holder -> Authors.demandOn(holder.session(), operation),
                more,
                clock.nanos());
    return delegate != null ? delegate : sharing;
  }

  /**
   * The log will reject the batch of an ended session. The delegations of an inherited session have
   * kept all other leases out.
   */
  private boolean needsNoCheck(SessionId author) {
    CacheHolder holder = table.holders().find(author);
    return holder != null
        ? holder.isInherited()
        : metadata.read(
            view -> author.value() <= view.lastApplied() && view.cacheSession(author).isEmpty());
  }

  private void appendPending(
      WriteSet writes, CompletableFuture<Committed> appended, CompletableFuture<Committed> result) {
    var _ =
        appended.whenComplete((committed, failure) -> {
          if (failure == null) {
            // A queued task would make the reply wait for the control thread.
            tasks.backgroundDirectly(() -> pending.remove(writes));
            result.complete(committed);
            return;
          }
          // An operation with an unknown outcome may still be applied, and the term is about
          // to end.
          if (failure instanceof LeaseFsException known
              && known.code() != ErrorCode.OUTCOME_UNKNOWN) {
            tasks.background(() -> pending.remove(writes));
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
      Delegating.Demand demand,
      CompletableFuture<T> reply,
      Consumer<CompletableFuture<T>> request) {
    Optional<CacheHolder> own =
        holder
            .map(table.holders()::find)
            .filter(one -> one.session().delegates() && !one.isEnding());
    if (holder.isPresent() && own.isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.FENCED, "the delegations of session " + holder.get() + " have ended");
    }
    WriteSet reads = metadata.read(view -> WriteSet.recalling(view, reach.apply(view)));
    if (reads.reach.isEmpty() || own.filter(CacheHolder::isInherited).isPresent()) {
      request.accept(reply);
      return;
    }
    recalling.add(reads);
    CompletableFuture<T> ended = new CompletableFuture<>();
    var _ =
        ended.whenComplete((value, failure) -> {
          tasks.background(() -> recalling.remove(reads));
          if (failure == null) {
            reply.complete(value);
          } else {
            reply.completeExceptionally(failure);
          }
        });
    admit(
        ended,
        more ->
            table
                .delegations()
                .recall(
                    resolve(reach),
                    one -> holder.equals(Optional.of(one.session().session())),
                    _ -> demand,
                    more,
                    clock.nanos()),
        () -> {
          if (reply.isDone()) {
            ended.cancel(/* mayInterruptIfRunning= */ false);
          } else {
            request.accept(ended);
          }
        });
  }

  /**
   * Runs a lookup once other sessions have sent the changes that they have delayed in its scope.
   */
  public void beforeLookup(
      Optional<Caching.Session> session, Scope scope, CompletableFuture<?> reply, Runnable lookup) {
    if (table.delegations().mayHaveAny()) {
      FlushRequest flush = table.delegations().flushFor(session);
      boolean waits =
          admit(
              reply,
              more -> reply.isDone() ? null : flush.advance(resolve(scope), more, clock.nanos()),
              () -> {
                if (!reply.isDone()) {
                  lookup.run();
                }
              });
      if (waits && session.isPresent()) {
        String user = metadata.read(view -> view.identities().owner(session.get().id())).orElse("");
        activity.recalling(user, session.get().client(), reply);
      }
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
    admit(
        reply,
        more -> table.revoke(tree.scopes, _ -> false, more),
        () -> {
          pending.remove(tree);
          request.run();
        });
  }

  private Scope resolve(Scope scope) {
    return Iterables.getOnlyElement(resolve(_ -> List.of(scope)));
  }

  private Set<Scope> resolve(Function<StateView, List<Scope>> reach) {
    return metadata.read(view -> WriteSet.recalling(view, reach.apply(view)).reach);
  }

  /** Returns whether the request has to wait. */
  private boolean admit(CompletableFuture<?> reply, Waiters.Check check, Runnable request) {
    if (isFull() && waiters.isBlocked(check)) {
      leaderCheck.refuse(reply, tooManyWaiters());
      return false;
    }
    Runnable guarded =
        () -> {
          try {
            request.run();
          } catch (RuntimeException failure) {
            leaderCheck.refuse(reply, failure);
          }
        };
    return waiters.enter(
        new Waiter(check, guarded, Optional.of(reply::completeExceptionally), reply));
  }

  /** Operations need no such check, because their proposers bound them. */
  private boolean isFull() {
    return waiters.count()
        >= Math.max(settings.limits().maxPending(), WAITERS_PER_SESSION * table.holders().count());
  }

  private static LeaseFsException tooManyWaiters() {
    return new LeaseFsException(
        ErrorCode.BUSY, "too many requests are waiting for leases to end", "try again");
  }

  /**
   * A live holder may take longer than its waiters' timeouts. They are told to ask again, which
   * also discards the attempts that their clients have given up.
   */
  void reportSlowReturn(CacheHolder holder) {
    if (!holder.session().delegates()
        || waiters.countFor(holder) == 0
        || holder.returningNanos(clock.nanos()) < holder.session().ttlNanos() / 2) {
      return;
    }
    LeaseFsException slow =
        new LeaseFsException(
            ErrorCode.TIMED_OUT,
            ErrorReason.WAITING_FOR_DELEGATION,
            "waiting for a mount to send its delayed changes; 'leasefs why PATH' names it");
    waiters.refuse(holder, slow);
  }
}
