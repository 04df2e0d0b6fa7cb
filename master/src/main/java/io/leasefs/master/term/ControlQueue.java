package io.leasefs.master.term;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * The control loop's two-level task queue. Urgent tasks (heartbeats, renewals, timers, log results)
 * run before all others, so a backlog of requests cannot cost a lease. Thread-safe.
 *
 * <p>Requests are bounded here. Other tasks are bounded by their sources: one result per proposal,
 * one slice per background job.
 */
public final class ControlQueue {
  /** A client has abandoned an attempt that is this old. */
  static final long REQUEST_EXPIRY_NANOS = 5_000_000_000L;

  private final Queue<Runnable> urgent = new ConcurrentLinkedQueue<>();
  private final Queue<Runnable> normal = new ConcurrentLinkedQueue<>();
  private final AtomicInteger requests = new AtomicInteger();
  private final Threads threads;
  private final Clock clock;
  private final int maxRequests;
  private final Consumer<Runnable> runner;

  /**
   * Two ways into one executor, which runs one task at a time.
   *
   * @param queued never runs a task on the calling thread
   * @param direct may do so, which saves a hand-off when the loop is idle
   */
  public record Threads(Executor queued, Executor direct) {
    /** For an executor that has only the first way. */
    public static Threads of(Executor queued) {
      return new Threads(queued, queued);
    }
  }

  public ControlQueue(Threads threads, Clock clock, int maxRequests, Consumer<Runnable> runner) {
    this.threads = threads;
    this.clock = clock;
    this.maxRequests = maxRequests;
    this.runner = runner;
  }

  /** Runs a task ahead of requests and background work. */
  public void urgent(Runnable task) {
    urgent.add(task);
    threads.queued().execute(this::runNext);
  }

  /** Like {@link #urgent}, for a caller that holds no lock and may run the task itself. */
  public void urgentDirectly(Runnable task) {
    urgent.add(task);
    threads.direct().execute(this::runNext);
  }

  /** Runs a task in arrival order with requests. It should take a few milliseconds at most. */
  public void background(Runnable task) {
    normal.add(task);
    threads.queued().execute(this::runNext);
  }

  /** Like {@link #background}, for a caller that holds no lock and may run the task itself. */
  public void backgroundDirectly(Runnable task) {
    normal.add(task);
    threads.direct().execute(this::runNext);
  }

  /**
   * Runs a request unless its reply has been cancelled. The reply fails with BUSY if the queue is
   * full or the request expires in it. The caller may run the task itself.
   */
  public void request(CompletableFuture<?> reply, Runnable task) {
    if (requests.incrementAndGet() > maxRequests) {
      requests.decrementAndGet();
      reply.completeExceptionally(overloaded("its request queue is full"));
      return;
    }
    long queuedNanos = clock.nanos();
    normal.add(
        () -> {
          requests.decrementAndGet();
          if (clock.nanos() - queuedNanos > REQUEST_EXPIRY_NANOS) {
            reply.completeExceptionally(overloaded("the request expired in its queue"));
          } else if (!reply.isDone()) {
            task.run();
          }
        });
    threads.direct().execute(this::runNext);
  }

  private void runNext() {
    Runnable task = urgent.poll();
    runner.accept(task != null ? task : normal.remove());
  }

  private static LeaseFsException overloaded(String reason) {
    return new LeaseFsException(ErrorCode.BUSY, "the master is overloaded: " + reason, "try again");
  }
}
