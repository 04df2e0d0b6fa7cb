package io.leasefs.master.cache;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.Delegating.Allowance;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cache.lease.CacheHolder;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.cache.lease.DelegationTable;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Grants the holders of delegations room in their quotas, and takes it back. Control loop only. */
public final class Allowances {
  private static final Allowance MAX = new Allowance(64 << 20, 4_096);

  /** A holder gets this fraction of the room, so that other writers rarely need a recall. */
  private static final int SHARES = 4;

  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final CacheLeases caches;
  private final DelegationTable table;

  Allowances(
      Term term, StateReads metadata, Proposer log, CacheLeases caches, DelegationTable table) {
    this.term = term;
    this.metadata = metadata;
    this.log = log;
    this.caches = caches;
    this.table = table;
  }

  /** Logs an allowance, and replies with as much of it as fits by then. */
  public void request(
      Caching.Session session, FilePath directory, CompletableFuture<Allowance> reply) {
    CacheHolder holder = caches.findActive(session);
    if (holder == null || !table.delegationOf(holder, directory).equals(Optional.of(directory))) {
      throw LeaseFsException.at(
          directory.text(), ErrorCode.FENCED, "is not delegated to this session");
    }
    Allowance room = metadata.read(view -> view.roomFor(session.id(), directory));
    Allowance share =
        new Allowance(
            Math.min(MAX.bytes(), Math.ceilDiv(room.bytes(), SHARES)),
            Math.min(MAX.files(), Math.ceilDiv(room.files(), SHARES)));
    log.propose(
        new Operation.SetAllowance(session.id(), directory, Optional.of(share)),
        reply,
        (committed, failure) -> {
          if (committed == null) {
            reply.completeExceptionally(failure != null ? failure : term.notServing());
            return;
          }
          try {
            var _ = committed.result().valueOrThrow();
            reply.complete(metadata.read(view -> view.spendable(session.id(), directory)));
          } catch (LeaseFsException refused) {
            reply.completeExceptionally(refused);
          }
        });
  }

  /** Runs at each renewal, which also repeats a release that could not be logged. */
  void releaseReturned(CacheHolder holder) {
    SessionId session = holder.session().session();
    for (FilePath directory : metadata.read(view -> view.allowances(session))) {
      // Under a wider delegation, the holder may have moved the quota to where no recall finds it.
      boolean moved =
          !metadata
              .read(view -> view.conditions(directory))
              .contains(Delegating.Condition.UNDER_QUOTA);
      if (moved || table.delegationOf(holder, directory).isEmpty()) {
        log.propose(new Operation.SetAllowance(session, directory, Optional.empty()), (_, _) -> {});
      }
    }
  }

  /**
   * Recalls the delegations whose allowances have caused a rejection, if any. The reply waits for
   * that, so that the client's next attempt is checked against the real totals.
   */
  public void reclaim(OperationResult result, Runnable reply) {
    List<OperationResult> parts =
        result instanceof OperationResult.Applied(OperationResult.FilesWritten written)
            ? written.results()
            : List.of(result);
    List<Scope> quotas = new ArrayList<>();
    for (OperationResult part : parts) {
      if (part instanceof OperationResult.Rejected rejected
          && rejected.reason() == ErrorReason.WAITING_FOR_DELEGATION) {
        quotas.add(Scope.ofSubtree(new FilePath(rejected.path())));
      }
    }
    if (quotas.isEmpty()) {
      reply.run();
      return;
    }
    CompletableFuture<Boolean> returned = new CompletableFuture<>();
    var _ = returned.whenComplete((_, _) -> reply.run());
    caches
        .gate()
        .afterRecall(
            _ -> quotas,
            Optional.empty(),
            Delegating.Demand.YIELD,
            returned,
            done -> done.complete(true));
  }
}
