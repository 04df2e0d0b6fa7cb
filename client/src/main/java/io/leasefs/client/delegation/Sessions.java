package io.leasefs.client.delegation;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Opens a client's delegation sessions, one at a time, and asks for delegations in them. */
final class Sessions {
  /** With more, the session starts again with empty trees. */
  private static final int MAX_NODES = 50_000;

  private static final long RETRY_NANOS = 1_000_000_000L;
  private static final long REFUSED_NANOS = 60_000_000_000L;

  private final Holder holder;

  // Guarded by the monitor.
  private @Nullable DelegationSession session;
  private CompletableFuture<Void> asking = CompletableFuture.completedFuture(null);
  private boolean disabled;
  private boolean closed;

  Sessions(Holder holder) {
    this.holder = holder;
  }

  /** The session, if its delegations may be used now. */
  @Nullable DelegationSession current() {
    DelegationSession used = session;
    if (used != null
        && (used.trees.size() > holder.edges.memory().of(MAX_NODES) || !used.changes.hasIds())) {
      used.end();
    }
    return used != null && used.use() ? used : null;
  }

  /** The latest session, without using it. */
  @Nullable DelegationSession latest() {
    return session;
  }

  /**
   * Records a change in a directory that is not delegated. Returns a request that is worth waiting
   * for, if there is one. It never fails.
   */
  Optional<CompletableFuture<Void>> noteChange(FilePath directory) {
    if (asking.isDone() && mayAsk() && holder.policy.shouldAsk(directory, holder.now())) {
      ask(Optional.of(directory));
    }
    return Optional.of(asking).filter(request -> !request.isDone());
  }

  /** The expiry of a session is how the master learns early that a writer has failed. */
  void keepOpen() {
    if (current() == null && asking.isDone() && mayAsk()) {
      ask(Optional.empty());
    }
  }

  /** Ends the session for good. Completes when the master has been told. */
  CompletableFuture<Void> close() {
    closed = true;
    if (session == null) {
      return CompletableFuture.completedFuture(null);
    }
    session.end();
    return session.closed;
  }

  private boolean mayAsk() {
    // A request would wait for those locks, and make its callers wait as long.
    boolean recordsLocks = holder.flushing.isDone() && !holder.returning.isDone();
    return !disabled && !closed && !recordsLocks;
  }

  private void ask(Optional<FilePath> directory) {
    CompletableFuture<Void> asked = new CompletableFuture<>();
    asking = asked;
    Runnable done = () -> holder.monitor.later(() -> asked.complete(null));
    Consumer<DelegationSession> next =
        open -> directory.ifPresentOrElse(path -> delegate(open, path, done), done);
    DelegationSession open = current();
    if (open != null) {
      next.accept(open);
    } else {
      open(next, done);
    }
  }

  private void open(Consumer<DelegationSession> opened, Runnable failed) {
    CompletableFuture<Void> returned = holder.returning;
    holder.monitor.send(
        () ->
            returned
                .thenCompose(sent -> holder.router.greeting())
                .thenCompose(greeting ->
                    holder
                        .router
                        .askTimed(
                            "opening a delegation session",
                            0,
                            master ->
                                master.openDelegationSession(
                                    holder.router.client(), holder.settings.name()))
                        .thenApply(timed ->
                            new DelegationSession(
                                holder, timed.reply(), greeting, timed.requested()))),
        fresh -> {
          session = fresh;
          if (closed) {
            fresh.end();
          }
          fresh.renew();
          opened.accept(fresh);
        },
        failure -> {
          disabled = true;
          boolean refused =
              failure.code().reaction() != ErrorCode.Reaction.RETRY
                  && failure.code() != ErrorCode.BUSY;
          holder.monitor.after(refused ? REFUSED_NANOS : RETRY_NANOS, () -> disabled = false);
          failed.run();
        });
  }

  /** The new delegation replaces this client's own ones below it. */
  private void delegate(DelegationSession open, FilePath directory, Runnable done) {
    if (open.trees.rootAbove(directory) != null) {
      done.run();
      return;
    }
    open.trees.rootsWithin(directory).forEach(open::drop);
    CompletableFuture<Void> returned = holder.returning;
    Runnable refused = () -> holder.policy.contended(directory, holder.now());
    holder.monitor.send(
        () ->
            returned.thenCompose(sent ->
                holder.router.ask("delegation", master -> master.delegate(open.id, directory))),
        grant -> {
          boolean temporary =
              grant.leased() || grant.conditions().contains(Delegating.Condition.REQUEST_PENDING);
          if (!temporary) {
            refused.run();
          } else if (!open.accept(grant)) {
            holder.policy.postpone(directory, 0, holder.now());
          }
          done.run();
        },
        failure -> {
          refused.run();
          done.run();
        });
  }
}
