package io.leasefs.common.rpc;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An event loop that also runs jobs: tasks that are usually short but may block, such as a write to
 * the page cache. A request is read, executed and answered without waking another thread.
 *
 * <p>The loop has two threads, a leader and a standby. Between polls the leader releases the loop
 * and runs a batch of jobs; to Netty it is an outside thread meanwhile. If the batch stalls, the
 * standby becomes the leader, and jobs go to their thread pools until the stalled thread returns as
 * the new standby. A blocked job thus delays the connections by at most two check intervals.
 */
final class WorkerLoop extends SingleThreadIoEventLoop {
  private static final Logger log = LoggerFactory.getLogger(WorkerLoop.class);
  private static final FastThreadLocal<WorkerLoop> CURRENT = new FastThreadLocal<>();

  private static final long CHECK_MILLIS = 5;

  /** Jobs left after this time go to their pools, which run them in parallel. */
  private static final long BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  private record Job(Runnable task, Executor pool) {}

  private enum Standby {
    ABSENT,
    ASLEEP,
    WATCHING
  }

  private final Executor threads;
  private final Object lock = new Object();

  /** The only thread that may touch Netty's state; null during a batch. */
  private volatile @Nullable Thread owner;

  // Guarded by lock.
  private final ArrayDeque<Job> jobs = new ArrayDeque<>();
  private Standby standby = Standby.ABSENT;
  private long batches;
  private boolean stopped;

  WorkerLoop(IoEventLoopGroup parent, Executor threads, IoHandlerFactory handlers) {
    super(parent, threads, handlers);
    this.threads = threads;
  }

  /** The loop that the calling thread belongs to, if any. */
  static @Nullable WorkerLoop current() {
    return CURRENT.getIfExists();
  }

  /** Runs the task in the next batch, or else on the pool. Any thread. */
  void submitJob(Runnable task, Executor pool) {
    boolean accepted;
    synchronized (lock) {
      accepted = standby != Standby.ABSENT && !stopped;
      if (accepted) {
        jobs.addLast(new Job(task, pool));
        // Under the lock, so that the selector is still open.
        wakeup(false);
      }
    }
    if (!accepted) {
      pool.execute(task);
    }
  }

  @Override
  public boolean inEventLoop(Thread thread) {
    return thread.equals(owner);
  }

  @Override
  protected boolean hasTasks() {
    synchronized (lock) {
      return !jobs.isEmpty() || super.hasTasks();
    }
  }

  @Override
  protected void run() {
    owner = Thread.currentThread();
    ioHandler().initialize();
    ThreadExecutorMap.apply(threads, this).execute(() -> alternate(false));
    try {
      alternate(true);
    } finally {
      // Netty finishes the shutdown on the thread that it started.
      owner = Thread.currentThread();
    }
  }

  private void alternate(boolean leadsFirst) {
    CURRENT.set(this);
    if (leadsFirst) {
      lead();
    }
    while (standBy()) {
      lead();
    }
  }

  /** Returns when the loop has stopped or the standby has taken over. */
  private void lead() {
    boolean replaced = false;
    try {
      do {
        replaced = !iterate();
      } while (!replaced && !confirmShutdown());
    } finally {
      if (!replaced) {
        synchronized (lock) {
          stopped = true;
          moveJobsToPools();
          lock.notifyAll();
        }
      }
    }
  }

  private boolean iterate() {
    runIo();
    if (!runBatch()) {
      return false;
    }
    if (isShuttingDown()) {
      ioHandler().prepareToDestroy();
    }
    runAllTasks(BATCH_NANOS);
    return true;
  }

  /** Returns false if this thread is no longer the leader. */
  private boolean runBatch() {
    Job job;
    synchronized (lock) {
      job = jobs.pollFirst();
      if (job == null) {
        return true;
      }
      owner = null;
      batches++;
      if (standby == Standby.ASLEEP) {
        standby = Standby.WATCHING;
        lock.notifyAll();
      }
    }
    long start = System.nanoTime();
    while (true) {
      runJob(job.task());
      synchronized (lock) {
        if (standby == Standby.ABSENT) {
          return false;
        }
        if (!jobs.isEmpty() && System.nanoTime() - start > BATCH_NANOS) {
          moveJobsToPools();
        }
        job = jobs.pollFirst();
        if (job == null) {
          owner = Thread.currentThread();
          return true;
        }
      }
    }
  }

  private static void runJob(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException bug) {
      log.error("event=taskFailed", bug);
    } catch (Error fatal) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, fatal);
    }
  }

  /** Returns true once this thread has taken over, or false when the loop has stopped. */
  private boolean standBy() {
    synchronized (lock) {
      standby = Standby.WATCHING;
      while (!stopped) {
        long before = batches;
        try {
          lock.wait(standby == Standby.ASLEEP ? 0 : CHECK_MILLIS);
        } catch (InterruptedException ignored) {
          // Only a shutdown ends an event loop's threads.
        }
        if (batches == before) {
          if (owner == null) {
            owner = Thread.currentThread();
            standby = Standby.ABSENT;
            moveJobsToPools();
            return true;
          }
          standby = Standby.ASLEEP;
        }
      }
      return false;
    }
  }

  private void moveJobsToPools() {
    for (Job job = jobs.pollFirst(); job != null; job = jobs.pollFirst()) {
      job.pool().execute(job.task());
    }
  }
}
