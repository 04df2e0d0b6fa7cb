package io.leasefs.server.threads;

import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bounded pool of platform threads that start on demand and exit when idle. The queue is
 * unbounded, so callers must limit what they submit. A task's exception is logged and does not end
 * its thread.
 *
 * <p>A task goes to the thread that became idle last, whose memory is most likely in the CPU's
 * cache. The JDK's bounded pool would start all its threads, and then use them in turn.
 */
public final class ThreadPool implements Executor, AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(ThreadPool.class);

  private static final int MAX_GROWTH = 128;
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final String name;
  private final int threads;
  private final ThreadFactory factory;

  // Guarded by this. Tasks are queued only while no worker is idle.
  private final ArrayDeque<Runnable> queued = new ArrayDeque<>();
  private final ArrayDeque<Worker> idle = new ArrayDeque<>();
  private final Set<Worker> workers = new HashSet<>();
  private int limit;
  private boolean closed;

  public ThreadPool(String name, int threads) {
    this.name = name;
    this.threads = threads;
    this.limit = threads;
    this.factory = Thread.ofPlatform().daemon().name(name + "-", 0).factory();
  }

  @Override
  public void execute(Runnable task) {
    Worker worker;
    synchronized (this) {
      if (closed) {
        // The process is stopping, and so is anything that waits for this task.
        logger.debug("task dropped pool={}", name);
        return;
      }
      worker = idle.pollLast();
      if (worker == null) {
        queued.add(task);
        startWorkers();
        return;
      }
      worker.task = task;
    }
    LockSupport.unpark(worker.thread);
  }

  /**
   * Adds a thread for each one that has been in the same task since the last call, up to a limit.
   * They exit once they are no longer needed.
   */
  public synchronized void replaceBlockedThreads() {
    int blocked = 0;
    for (Worker worker : workers) {
      blocked += worker.busyAtLastCheck ? 1 : 0;
      worker.busyAtLastCheck = worker.task != null;
    }
    limit = Math.min(threads + blocked, threads * MAX_GROWTH);
    startWorkers();
  }

  /** Waits up to two seconds for the submitted tasks. */
  @Override
  public synchronized void close() {
    closed = true;
    idle.forEach(worker -> LockSupport.unpark(worker.thread));
    long deadline = System.nanoTime() + CLOSE_NANOS;
    try {
      while (!workers.isEmpty() && deadline - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
      if (!workers.isEmpty()) {
        logger.warn("tasks unfinished at shutdown pool={} tasks={}", name, queued.size());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The caller holds the lock. If a thread cannot be started, its task stays queued. */
  private void startWorkers() {
    while (!queued.isEmpty() && workers.size() < limit) {
      Worker worker = new Worker(queued.element());
      worker.thread.start();
      workers.add(worker);
      queued.remove();
    }
  }

  private final class Worker {
    final Thread thread = factory.newThread(this::work);

    // Written under the pool's lock. The task is null while the worker is idle.
    volatile @Nullable Runnable task;
    boolean busyAtLastCheck;

    Worker(Runnable first) {
      task = first;
    }

    private void work() {
      try {
        do {
          runTask();
        } while (finishTask() && awaitTask());
      } finally {
        retire(); // After an Error, another thread takes over.
      }
    }

    private void runTask() {
      try {
        Objects.requireNonNull(task).run();
      } catch (RuntimeException bug) {
        logger.error("task failed pool={}", name, bug);
      }
    }

    /** Takes a queued task or becomes idle. Returns false if the thread should exit instead. */
    private boolean finishTask() {
      synchronized (ThreadPool.this) {
        if (workers.size() > limit || (closed && queued.isEmpty())) {
          retire();
          return false;
        }
        busyAtLastCheck = false;
        task = queued.poll();
        if (task == null) {
          idle.add(this);
        }
        return true;
      }
    }

    /** Returns false if the thread should exit. */
    private boolean awaitTask() {
      long deadline = System.nanoTime() + IDLE_NANOS;
      while (true) {
        var _ = Thread.interrupted(); // An interrupt would close the next task's files.
        long left = deadline - System.nanoTime();
        synchronized (ThreadPool.this) {
          if (task != null) {
            return true;
          } else if (closed || left <= 0) {
            retire();
            return false;
          }
        }
        LockSupport.parkNanos(this, left);
      }
    }

    private void retire() {
      synchronized (ThreadPool.this) {
        idle.remove(this);
        workers.remove(this);
        ThreadPool.this.notifyAll();
        startWorkers();
      }
    }
  }
}
