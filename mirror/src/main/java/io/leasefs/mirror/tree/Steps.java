package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of one job one at a time, so that its state needs no locks. Every request goes
 * through {@link #call}, whose future completes as such a step.
 */
final class Steps {
  private final Executor serial = SerialExecutor.direct();
  private final ClientEdges edges;
  private final Set<Runnable> pauseCancellers = new LinkedHashSet<>();
  private @Nullable LeaseFsException stopped;

  Steps(ClientEdges edges) {
    this.edges = edges;
  }

  /** Starts a job from any thread. If it has been stopped, it fails with the cause of that. */
  <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> job) {
    return done()
        .thenComposeAsync(_ -> job.get(), serial)
        .exceptionallyCompose(failure -> failedFuture(stopped == null ? failure : stopped));
  }

  /** Makes a request, unless the job has been stopped. */
  <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> request) {
    return stopped != null ? failedFuture(cancelled()) : callAnyway(request);
  }

  /** Closes something after the work, even if the job has been stopped. */
  <T> CompletableFuture<T> closing(
      CompletableFuture<T> work, Supplier<CompletableFuture<?>> close) {
    CompletableFuture<Void> closed =
        Futures.whenOver(work).thenCompose(_ -> callAnyway(() -> close.get().thenAccept(_ -> {})));
    return work.thenCombine(closed, (result, _) -> result);
  }

  private <T> CompletableFuture<T> callAnyway(Supplier<CompletableFuture<T>> request) {
    return Futures.completeOn(serial, done().thenCompose(_ -> request.get()));
  }

  /** Runs a task after the present step, which keeps the stack short. */
  void later(Runnable task) {
    serial.execute(task);
  }

  CompletableFuture<Void> pause(long nanos) {
    var over = new CompletableFuture<Void>();
    Runnable cancel = () -> over.completeExceptionally(cancelled());
    pauseCancellers.add(cancel);
    Scheduler.Cancellable timer = edges.scheduler().after(nanos, () -> over.complete(null));
    return call(() -> over)
        .whenComplete((_, _) -> {
          pauseCancellers.remove(cancel);
          timer.cancel();
        });
  }

  long nowNanos() {
    return edges.clock().nanos();
  }

  /** Ends all pauses and refuses further requests. Only the first cause counts. */
  void stop(LeaseFsException cause) {
    if (stopped == null) {
      stopped = cause;
      List.copyOf(pauseCancellers).forEach(Runnable::run);
    }
  }

  static LeaseFsException cancelled() {
    return new LeaseFsException(ErrorCode.BUSY, "the transfer was cancelled");
  }
}
