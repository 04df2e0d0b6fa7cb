package io.leasefs.master.term;

import io.leasefs.common.edge.Scheduler;
import java.util.concurrent.CompletableFuture;

/** Runs background work on the control loop. Work that is queued when the term ends never runs. */
public final class TermTasks {
  private final Term term;
  private final ControlQueue queue;
  private final Scheduler scheduler;

  public TermTasks(Term term, ControlQueue queue, Scheduler scheduler) {
    this.term = term;
    this.queue = queue;
    this.scheduler = scheduler;
  }

  /** Runs a short task in turn with heartbeats and ahead of requests, if the term lasts. */
  public void urgent(Runnable task) {
    queue.urgent(inThisTerm(task));
  }

  /** Runs a short task behind heartbeats and queued requests, if the term lasts. */
  public void background(Runnable task) {
    queue.background(inThisTerm(task));
  }

  /**
   * Continues a request in the background, unless it was cancelled; fails it if the term ends. For
   * a {@link LongRequest}, this also reports progress, and cancels it if its client has gone.
   */
  public void background(CompletableFuture<?> reply, Runnable task) {
    if (reply instanceof LongRequest<?> request) {
      request.advanced();
      if (request.isAbandoned()) {
        request.cancel(/* mayInterruptIfRunning= */ false);
      }
    }
    queue.background(() -> {
      if (!term.serving()) {
        reply.completeExceptionally(term.notServing());
      } else if (!reply.isDone()) {
        runFor(reply, task);
      }
    });
  }

  /** A request whose step has failed must end, or its next attempt would wait for it. */
  private static void runFor(CompletableFuture<?> reply, Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      reply.completeExceptionally(e);
      throw e;
    }
  }

  /** As above, for a caller that holds no lock and may run the task itself. */
  public void backgroundDirectly(Runnable task) {
    queue.backgroundDirectly(inThisTerm(task));
  }

  /** Runs a background task after a delay, if the term lasts. */
  public void after(long delayNanos, Runnable task) {
    var _ = scheduler.after(delayNanos, () -> background(task));
  }

  /** Like {@link #after}, but ahead of queued requests. For a short task that keeps a lease. */
  public void urgentlyAfter(long delayNanos, Runnable task) {
    var _ = scheduler.after(delayNanos, () -> queue.urgent(inThisTerm(task)));
  }

  private Runnable inThisTerm(Runnable task) {
    return () -> {
      if (term.serving()) {
        task.run();
      }
    };
  }
}
