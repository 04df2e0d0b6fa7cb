package io.leasefs.cli.transfer;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/**
 * Runs a bounded number of tasks in parallel and handles their results on the submitting thread,
 * whose state therefore needs no locks.
 */
final class TaskWindow implements AutoCloseable {
  /** Far more than the threads, so that small files fill the client's batches. */
  private static final int MAX_PENDING = 2048;

  private static final Duration STOP_LIMIT = Duration.ofSeconds(3);

  private final ExecutorService workers;
  private final BlockingQueue<Runnable> results = new LinkedBlockingQueue<>();
  private int pending;

  TaskWindow(int threads) {
    workers =
        Executors.newFixedThreadPool(
            threads, Thread.ofPlatform().daemon().name("copy-", 1).factory());
  }

  /**
   * Starts a task once {@code after} has succeeded. A handler may submit another task in place of
   * the one that it handles.
   */
  <T> CompletableFuture<T> submit(
      CompletableFuture<?> after,
      Callable<CompletableFuture<T>> task,
      Consumer<T> onSuccess,
      Consumer<Throwable> onFailure) {
    pending++;
    CompletableFuture<T> result = after.thenComposeAsync(_ -> start(task), workers);
    var _ =
        result.whenComplete((value, failure) ->
            results.add(
                failure == null ? () -> onSuccess.accept(value) : () -> onFailure.accept(failure)));
    return result;
  }

  private static <T> CompletableFuture<T> start(Callable<CompletableFuture<T>> task) {
    try {
      return task.call();
    } catch (Exception e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Handles the results so far, and waits until there is room for another task. */
  void awaitRoom() throws InterruptedException {
    handleResults(MAX_PENDING - 1);
  }

  void awaitAll() throws InterruptedException {
    handleResults(0);
  }

  private void handleResults(int allowedPending) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    while (pending > allowedPending || !results.isEmpty()) {
      Runnable result = results.take();
      pending--;
      result.run();
    }
  }

  /** Interrupts the running tasks and gives them time to remove their partial files. */
  @Override
  public void close() {
    workers.shutdownNow();
    boolean _ = Uninterruptibles.awaitTerminationUninterruptibly(workers, STOP_LIMIT);
  }
}
