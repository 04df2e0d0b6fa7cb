package io.leasefs.master.service;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.lock.LockManager;
import io.leasefs.master.term.StateReads;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Delays the requests that do not pass the log's gate until the delegations that they reach have
 * been flushed or returned. Thread-safe and non-blocking.
 */
final class Recalls {
  private final ControlLoop loop;
  private final StateReads state;

  Recalls(ControlLoop loop, StateReads state) {
    this.loop = loop;
    this.state = state;
  }

  /** Runs a lookup of a path, or of a tree, at once unless it may be delegated. */
  <T> CompletableFuture<T> before(Scope scope, Supplier<CompletableFuture<T>> lookup) {
    if (!loop.hasDelegations() || !state.read(view -> loop.mayBeDelegated(view, scope))) {
      return lookup.get();
    }
    return loop.later((leader, reply) ->
        leader
            .caches
            .gate()
            .beforeLookup(
                Optional.empty(), scope, reply, () -> Requests.forward(lookup.get(), reply)));
  }

  /**
   * Runs a request for a range lock on the control loop.
   *
   * @param holder the session whose delegations it does not recall
   */
  CompletableFuture<Optional<LockRange>> beforeLock(
      String name,
      Optional<SessionId> holder,
      BiConsumer<LockManager, CompletableFuture<Optional<LockRange>>> request) {
    Optional<FileId> file = Delegating.lockedFile(name);
    return loop.later((leader, reply) ->
        leader
            .caches
            .gate()
            .afterRecall(
                view ->
                    file.map(view::paths).orElse(List.of()).stream()
                        .map(path -> Scope.ofPath(path))
                        .toList(),
                holder,
                Delegating.Demand.YIELD,
                reply,
                answer ->
                    request.accept(
                        leader.locks,
                        file.map(id -> leader.fileLocks.before(id, answer)).orElse(answer))));
  }
}
