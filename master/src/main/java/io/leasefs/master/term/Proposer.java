package io.leasefs.master.term;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.log.Effects;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.log.OperationResult;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends to the log for one term, and delivers the results on the control loop while the term
 * lasts. The effects of an entry go to the dispatcher first, so a handler deals only with its own
 * result. Control loop only.
 */
public final class Proposer {
  private final Term term;
  private final Leadership leadership;
  private final OperationLog log;
  private final ControlQueue queue;
  private final BiConsumer<Operation, Committed> onLateCommit;
  private BiConsumer<Operation, Effects> dispatcher = (_, _) -> {};
  private ProposalGate gate = (operation, append) -> append.apply(operation);

  /**
   * @param onLateCommit runs when a proposal commits after the term has ended
   */
  public Proposer(
      Term term,
      Leadership leadership,
      OperationLog log,
      ControlQueue queue,
      BiConsumer<Operation, Committed> onLateCommit) {
    this.term = term;
    this.leadership = leadership;
    this.log = log;
    this.queue = queue;
    this.onLateCommit = onLateCommit;
  }

  /** Whether this is the only voting master. */
  public boolean alone() {
    return log.alone();
  }

  /** Makes every later proposal pass through this gate. */
  public void setGate(ProposalGate gate) {
    this.gate = gate;
  }

  /** Hands the effects of every later proposal to this dispatcher. */
  public void setDispatcher(BiConsumer<Operation, Effects> dispatcher) {
    this.dispatcher = dispatcher;
  }

  /** Appends to the log. If the term lasts, the handler gets either the result or the failure. */
  public void propose(
      Operation operation, BiConsumer<@Nullable Committed, @Nullable Throwable> handler) {
    propose(operation, new CompletableFuture<>(), handler);
  }

  /** As above, and fails {@code caller} if the term ends first. */
  public void propose(
      Operation operation,
      CompletableFuture<?> caller,
      BiConsumer<@Nullable Committed, @Nullable Throwable> handler) {
    propose(operation, caller, _ -> {}, handler);
  }

  /**
   * As above, for a proposer whose own records must be current when the components see the effects.
   *
   * @param beforeEffects gets the value of the result, unless the entry was rejected or has failed
   */
  public void propose(
      Operation operation,
      CompletableFuture<?> caller,
      Consumer<OperationResult.Value> beforeEffects,
      BiConsumer<@Nullable Committed, @Nullable Throwable> handler) {
    onCompletion(
        gate.pass(operation, log::append),
        queue::urgentDirectly,
        (committed, failure) -> {
          if (!term.serving()) {
            caller.completeExceptionally(failure != null ? failure : outcomeUnknown());
            if (committed != null) {
              onLateCommit.accept(operation, committed);
            }
            return;
          }
          try {
            if (committed != null) {
              if (committed.result() instanceof OperationResult.Applied applied) {
                beforeEffects.accept(applied.value());
              }
              dispatcher.accept(operation, committed.effects());
            }
          } finally {
            // A fault in another component must not leave the proposer waiting for the whole term.
            handler.accept(committed, failure);
          }
        });
  }

  /**
   * Appends for a request, and passes on the result's value. The request fails instead if the entry
   * fails or is rejected, or if the term ends first.
   */
  public void proposeFor(
      CompletableFuture<?> request,
      Operation operation,
      Consumer<OperationResult.Value> onApplied) {
    propose(
        operation,
        request,
        (committed, failure) -> {
          if (committed == null) {
            request.completeExceptionally(failure);
          } else if (committed.result() instanceof OperationResult.Rejected rejected) {
            request.completeExceptionally(rejected.toException());
          } else {
            onApplied.accept(committed.result().valueOrThrow());
          }
        });
  }

  /** Appends while the master is read-only after a log rollback. */
  public void proposeDuringRollback(
      Operation operation, BiConsumer<@Nullable Committed, @Nullable Throwable> handler) {
    Optional<LogRollback> before = leadership.rollback();
    onCompletion(
        log.append(operation),
        queue::urgent,
        (committed, failure) -> {
          if (leadership.rollback().equals(before)) {
            handler.accept(committed, failure);
          } else {
            handler.accept(null, outcomeUnknown());
          }
        });
  }

  /** Calls back with true once all that was committed before now is applied within this term. */
  public void afterBarrier(BiConsumer<Boolean, @Nullable Throwable> handler) {
    if (term.serving() && log.alone()) {
      queue.urgent(() -> handler.accept(term.serving(), null));
    } else {
      onCompletion(
          log.barrier(),
          queue::urgent,
          (_, failure) -> handler.accept(failure == null && term.serving(), failure));
    }
  }

  /** A failure is always queued, because the log may report it under its locks. */
  private void onCompletion(
      CompletableFuture<Committed> entry,
      Executor onSuccess,
      BiConsumer<@Nullable Committed, @Nullable Throwable> handler) {
    var _ =
        entry.whenComplete((committed, failure) -> {
          Executor way = failure == null ? onSuccess : queue::urgent;
          way.execute(() -> handler.accept(committed, failure));
        });
  }

  private static LeaseFsException outcomeUnknown() {
    return new LeaseFsException(
        ErrorCode.OUTCOME_UNKNOWN, "this master stopped leading", "retry with the same request id");
  }
}
