package io.leasefs.master.log;

import io.leasefs.master.log.OperationLog.Committed;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Batches barriers so that one is in flight at a time. Callers that arrive meanwhile share the next
 * one, which starts after their call. Thread-safe.
 */
public final class BarrierBatch {
  private final Supplier<CompletableFuture<Committed>> append;
  private boolean inFlight;
  private @Nullable CompletableFuture<Committed> next;

  /** The supplier begins one barrier. */
  public BarrierBatch(Supplier<CompletableFuture<Committed>> append) {
    this.append = append;
  }

  /** Completes with a barrier that begins after this call. */
  public CompletableFuture<Committed> barrier() {
    CompletableFuture<Committed> mine;
    synchronized (this) {
      if (next == null) {
        next = new CompletableFuture<>();
      }
      mine = next;
      if (inFlight) {
        return mine;
      }
      inFlight = true;
      next = null;
    }
    send(mine);
    return mine;
  }

  private CompletableFuture<Committed> begin() {
    try {
      return append.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void send(CompletableFuture<Committed> waiting) {
    var _ =
        begin()
            .whenComplete((committed, failure) -> {
              CompletableFuture<Committed> following;
              synchronized (this) {
                following = next;
                next = null;
                inFlight = following != null;
              }
              if (following != null) {
                send(following);
              }
              if (failure != null) {
                waiting.completeExceptionally(failure);
              } else {
                waiting.complete(committed);
              }
            });
  }
}
