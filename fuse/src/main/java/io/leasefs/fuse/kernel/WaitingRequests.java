package io.leasefs.fuse.kernel;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Continues the requests that wait for something that needs other requests to be answered: a lock,
 * or an invalidation of pages. They leave the thread that received them, so that no number of them
 * can keep the mount from answering. Each stands for a blocked thread of some process.
 *
 * <p>libfuse's arguments are valid only on the receiving thread, so a continuation uses copies.
 */
final class WaitingRequests {
  /** A waiting virtual thread takes about a quarter of this. */
  private static final long HEAP_BYTES_PER_LOCK_WAITER = 32 << 10;

  private static final Semaphore LOCK_WAITERS =
      new Semaphore((int) (Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_LOCK_WAITER));

  private final RunningRequests running;
  private final Operations fs;
  private final Executor threads;
  private final Executor inline;

  /**
   * @param threads starts a virtual thread for each task
   * @param inline runs a task on the calling thread, unless the session has been freed
   */
  WaitingRequests(RunningRequests running, Operations fs, Executor threads, Executor inline) {
    this.fs = fs;
    this.running = running;
    this.threads = threads;
    this.inline = inline;
  }

  /** Runs the rest of a request at once if it need not wait, and otherwise when it is ready. */
  void after(CompletableFuture<Void> ready, Request request, Runnable rest) {
    if (ready.isDone()) {
      rest.run();
      return;
    }
    // It counts as running meanwhile, so that it ends if its process is killed.
    var _ = running.begin(request);
    var _ =
        ready.thenRunAsync(
            () -> {
              running.serve(request, rest, fs);
              running.end(request);
            },
            threads);
  }

  /** Answers on the thread that completes a change. A reply without data never blocks. */
  void replyAfter(CompletableFuture<?> change, Request request, Consumer<Errno> failed) {
    var _ = running.begin(request);
    var _ =
        change.whenCompleteAsync(
            (_, failure) -> {
              running.serve(
                  request,
                  failure == null ? request::succeed : () -> failed.accept(fs.errnoOf(failure)),
                  fs);
              running.end(request);
            },
            inline);
  }

  /** Runs a wait for a lock. Fails with ENOLCK if the heap has no room for another. */
  void awaitLock(Request request, Runnable wait) {
    if (!LOCK_WAITERS.tryAcquire()) {
      throw Errno.ENOLCK.exception();
    }
    threads.execute(() -> {
      running.serve(request, wait, fs);
      LOCK_WAITERS.release();
    });
  }
}
