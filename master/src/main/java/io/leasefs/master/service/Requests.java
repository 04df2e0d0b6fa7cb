package io.leasefs.master.service;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.OperationResult.Touched;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.term.StateReads;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** The steps that the client services share: current reads, logged changes and common refusals. */
final class Requests {
  /** The limit for new requests; older files may have more replicas. */
  private static final int MAX_REPLICATION = 16;

  private final ControlLoop loop;
  private final StateReads state;
  private final boolean staleOk;
  private final Recalls recalls;

  Requests(ControlLoop loop, StateReads state, boolean staleOk) {
    this.loop = loop;
    this.state = state;
    this.staleOk = staleOk;
    this.recalls = new Recalls(loop, state);
  }

  static <T> void forward(CompletableFuture<T> from, CompletableFuture<T> to) {
    var _ =
        from.whenComplete((value, failure) -> {
          if (failure != null) {
            to.completeExceptionally(failure);
          } else {
            to.complete(value);
          }
        });
  }

  /** Logs a change and replies with the file's new status. */
  CompletableFuture<FileStatus> mutateFile(
      RequestId id, BiFunction<LeaderState, ClientCall, Operation> operation) {
    return loop.mutate(
        id, operation, (_, value) -> state.read(view -> Replies.status(view, (Touched) value)));
  }

  /** Not for layouts: strict reads and writes must not depend on clocks. */
  <T> CompletableFuture<T> lookUpUnderLease(Scope scope, Function<StateView, T> reads) {
    return afterFlush(scope, () -> lookUp(reads, loop.alone() || loop.useLeaderLease()));
  }

  /** A lookup of a path or a tree, which sees the changes that delegations have delayed there. */
  <T> CompletableFuture<T> lookUp(Scope scope, Function<StateView, T> reads) {
    return afterFlush(scope, () -> lookUp(reads));
  }

  /** As above, for a read that depends on what the current caller may see. */
  <T> CompletableFuture<T> lookUpAsCaller(Scope scope, BiFunction<StateView, FileAccess, T> reads) {
    Optional<Identity> caller = Caller.current();
    return lookUp(scope, view -> reads.apply(view, view.access(caller)));
  }

  private <T> CompletableFuture<T> afterFlush(Scope scope, Supplier<CompletableFuture<T>> lookup) {
    if (staleOk) {
      return lookup.get();
    }
    if (!(loop.role().leading() && loop.role().ready())) {
      return CompletableFuture.failedFuture(loop.notServing());
    }
    // A read-only master accepts no holder's changes, so there is nothing to wait for.
    return loop.rollback().isPresent() ? lookup.get() : recalls.before(scope, lookup);
  }

  /** Checks the current caller's permissions and reads, both in the same state. */
  static <T> Function<StateView, T> checked(
      Consumer<FileAccess> check, Function<StateView, T> reads) {
    Optional<Identity> caller = Caller.current();
    return view -> {
      check.accept(view.access(caller));
      return reads.apply(view);
    };
  }

  <T> CompletableFuture<T> lookUp(Function<StateView, T> reads) {
    return lookUp(reads, loop.alone());
  }

  private <T> CompletableFuture<T> lookUp(Function<StateView, T> reads, boolean current) {
    if (!staleOk && !(loop.role().leading() && loop.role().ready())) {
      return CompletableFuture.failedFuture(loop.notServing());
    }
    if (!staleOk && !current) {
      return loop.barrier().thenApply(_ -> state.read(reads));
    }
    try {
      return CompletableFuture.completedFuture(state.read(reads));
    } catch (LeaseFsException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  static LeaseFsException gone(FileId file) {
    return new LeaseFsException(ErrorCode.NOT_FOUND, "file " + file + ": no longer exists");
  }

  static LeaseFsException deleted(FileId file) {
    return new LeaseFsException(ErrorCode.NOT_FOUND, "file " + file + ": has been deleted");
  }

  static boolean isValidReplication(int replication) {
    return replication >= 1 && replication <= MAX_REPLICATION;
  }

  static String invalidReplication(int replication) {
    return "replication is 1 to " + MAX_REPLICATION + ", not " + replication;
  }

  static <T> CompletableFuture<T> invalid(String message) {
    return CompletableFuture.failedFuture(LeaseFsException.invalid(message));
  }
}
