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
 * <p>Urgent tasks can keep the loop busy for minutes, for example when a slow machine fails over
 * thousands of chunks. The other tasks then get a quarter of the time, so that clients do not take
 * the master for dead.
 *
 * <p>Requests are bounded here. Other tasks are bounded by their sources: one result per proposal,
 * one slice per background job.
 */
public final class ControlQueue {
  /** A client has abandoned an attempt that is this old. */
  static final long REQUEST_EXPIRY_NANOS = 5_000_000_000L;

  /** The time is shared once this many urgent tasks have run while others were waiting. */
  private static final int OVERTAKES_BEFORE_SHARING = 64;

  private static final int URGENT_TIME_PER_OTHER = 3;

  /** An urgent task may have included a pause of the whole process, which is not paid back. */
  private static final long MAX_OWED_NANOS = 100_000_000;

  private final Queue<Runnable> urgent = new ConcurrentLinkedQueue<>();
  private final Queue<Runnable> normal = new ConcurrentLinkedQueue<>();
  private final AtomicInteger requests = new AtomicInteger();
  private final Threads threads;
  private final Clock clock;
  private final int maxRequests;
  private final Consumer<Runnable> runner;

  // Confined to the control loop, and counted since the normal queue was last empty.
  private int overtakes;
  private long owedNanos;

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
    normal.add(() -> {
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
    if (normal.isEmpty()) {
      overtakes = 0;
      owedNanos = 0;
      runner.accept(urgent.remove());
    } else if (urgent.isEmpty()) {
      runner.accept(normal.remove());
    } else if (overtakes < OVERTAKES_BEFORE_SHARING) {
      overtakes++;
      runner.accept(urgent.remove());
    } else if (owedNanos > 0) {
      owedNanos -= Math.min(timed(normal.remove()), MAX_OWED_NANOS);
    } else {
      owedNanos += Math.min(timed(urgent.remove()) / URGENT_TIME_PER_OTHER, MAX_OWED_NANOS);
    }
  }

  private long timed(Runnable task) {
    long start = clock.nanos();
    runner.accept(task);
    return clock.nanos() - start;
  }

  private static LeaseFsException overloaded(String reason) {
    return new LeaseFsException(ErrorCode.BUSY, "the master is overloaded: " + reason, "try again");
  }
}
