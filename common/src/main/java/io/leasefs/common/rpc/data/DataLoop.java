package io.leasefs.common.rpc.data;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that reads {@link DataConnection}s and then runs the jobs that their messages cause, so
 * that a small write is received, ordered, forwarded and journaled without waking another thread.
 *
 * <p>A job is usually short but may block on a disk. A second thread therefore stands by. If a job
 * stalls, the standby takes over the connections, and jobs go to their thread pools until the
 * stalled thread returns as the new standby. One stalled disk thus delays others by at most two
 * check intervals.
 */
public final class DataLoop implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(DataLoop.class);

  public static final int TICKS_PER_SECOND = 4;
  private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1) / TICKS_PER_SECOND;
  private static final long CHECK_MILLIS = 10;

  /** Jobs left after this time go to their pools, which run them in parallel. */
  private static final long BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  /** After reading this much, the loop runs its jobs before it reads another connection. */
  private static final int READ_BYTES = 256 << 10;

  private record Job(Runnable task, Executor pool) {}

  private final String name;
  private final Selector selector;
  private final Object lock = new Object();
  private volatile Thread leader;

  // Guarded by lock.
  private final ArrayDeque<Job> jobs = new ArrayDeque<>();
  private List<Runnable> tasks = new ArrayList<>();
  private boolean wokenForTasks;
  private long batches;
  private boolean inBatch;
  private boolean hasStandby;
  private boolean standbyAsleep;
  private boolean stalled;
  private boolean stopped;

  // Confined to the leader.
  private final ArrayDeque<DataConnection> readable = new ArrayDeque<>();
  private long tickAt = System.nanoTime();

  /** Starts a daemon thread. */
  public DataLoop(String name) {
    this.name = name;
    try {
      selector = Selector.open();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    leader = new LoopThread(this, name);
    leader.start();
  }

  /**
   * Returns an executor for tasks that rarely block. A task submitted by a loop runs on that loop,
   * never on the caller's stack. Other tasks, and those of a stalled or overloaded loop, run on
   * {@code pool}.
   */
  public static Executor stayOnLoop(Executor pool) {
    return task -> {
      if (!(Thread.currentThread() instanceof LoopThread own && own.loop.submit(task, pool))) {
        pool.execute(task);
      }
    };
  }

  /** Queues a task that never blocks behind the calling loop's jobs; false on any other thread. */
  static boolean runLater(Runnable task) {
    return Thread.currentThread() instanceof LoopThread own
        && own.loop.queue(new Job(task, Runnable::run));
  }

  private boolean submit(Runnable task, Executor pool) {
    synchronized (lock) {
      if (!hasStandby) {
        hasStandby = true;
        new LoopThread(this, name + "-standby").start();
      }
      return queue(new Job(task, pool));
    }
  }

  private boolean queue(Job job) {
    synchronized (lock) {
      return !stalled && !stopped && jobs.add(job);
    }
  }

  /** Runs a task that never blocks on the leader. It is dropped if the loop has stopped. */
  void execute(Runnable task) {
    var unused = offer(task);
  }

  /** Like {@link #execute}, but wakes no thread. A loop with connections runs it within a tick. */
  void executeWhenAwake(Runnable task) {
    synchronized (lock) {
      if (!stopped) {
        tasks.add(task);
      }
    }
  }

  /** Like {@link #execute}, for the first task of a connection. */
  void adopt(Runnable registration) throws ClosedChannelException {
    if (!offer(registration)) {
      throw new ClosedChannelException();
    }
  }

  private boolean offer(Runnable task) {
    synchronized (lock) {
      if (stopped) {
        return false;
      }
      tasks.add(task);
      if (!wokenForTasks && !Thread.currentThread().equals(leader)) {
        wokenForTasks = true;
        selector.wakeup();
      }
      return true;
    }
  }

  SelectionKey register(SocketChannel socket, DataConnection connection) throws IOException {
    return socket.register(selector, SelectionKey.OP_READ, connection);
  }

  private void alternate() {
    while (standBy()) {
      while (iterate()) {}
    }
  }

  /** Returns false when the loop has stopped or this thread has been replaced. */
  private boolean iterate() {
    boolean stopping;
    List<Runnable> due = List.of();
    synchronized (lock) {
      stopping = stopped;
      if (!tasks.isEmpty()) {
        due = tasks;
        tasks = new ArrayList<>();
        wokenForTasks = false;
      }
    }
    due.forEach(DataLoop::runLogged);
    if (stopping) {
      shutDown();
      return false;
    }
    runLogged(this::poll);
    runLogged(this::readInTurn);
    return runJobs();
  }

  /** Gives a connection a turn to read. Only the leader may call it. */
  void queueRead(DataConnection connection) {
    readable.add(connection);
  }

  /** Stops after a large payload, so that its jobs find it in the CPU's cache. */
  private void readInTurn() {
    long bytes = 0;
    for (int left = readable.size(); left > 0 && bytes < READ_BYTES; left--) {
      bytes += readable.remove().takeReadTurn();
    }
  }

  private boolean hasWork() {
    synchronized (lock) {
      return !readable.isEmpty() || !tasks.isEmpty() || !jobs.isEmpty();
    }
  }

  private void poll() {
    try {
      long untilTick = tickAt - System.nanoTime();
      if (untilTick <= 0) {
        tickAt = System.nanoTime() + TICK_NANOS;
        connections().forEach(DataConnection::tick);
      }
      if (untilTick <= 0 || hasWork()) {
        selector.selectNow(DataLoop::ready);
      } else {
        selector.select(DataLoop::ready, selector.keys().isEmpty() ? 0 : untilTick / 1_000_000 + 1);
      }
    } catch (IOException e) {
      log.error("event=poll_failed", e);
    }
  }

  private static void ready(SelectionKey key) {
    if (key.isValid()) {
      connection(key).ready(key.readyOps());
    }
  }

  private static DataConnection connection(SelectionKey key) {
    return (DataConnection) Objects.requireNonNull(key.attachment());
  }

  private List<DataConnection> connections() {
    return selector.keys().stream().map(DataLoop::connection).toList();
  }

  /** Returns false if the standby has taken over. */
  private boolean runJobs() {
    Job job;
    synchronized (lock) {
      job = stopped ? null : jobs.poll(); // After close(), no standby would replace this thread.
      if (job == null) {
        return true;
      }
      inBatch = true;
      batches++;
      if (standbyAsleep) {
        standbyAsleep = false;
        lock.notifyAll();
      }
    }
    long start = System.nanoTime();
    while (true) {
      runLogged(job.task());
      synchronized (lock) {
        if (!Thread.currentThread().equals(leader)) {
          return false;
        }
        if (!jobs.isEmpty() && System.nanoTime() - start > BATCH_NANOS) {
          moveJobsToPools();
        }
        job = jobs.poll();
        if (job == null) {
          inBatch = false;
          return true;
        }
      }
    }
  }

  /** Returns true once this thread is the leader, or false when the loop has stopped. */
  private boolean standBy() {
    synchronized (lock) {
      if (Thread.currentThread().equals(leader)) {
        return selector.isOpen();
      }
      stalled = false;
      while (!stopped || inBatch) {
        long before = batches;
        try {
          lock.wait(standbyAsleep ? 0 : CHECK_MILLIS);
        } catch (InterruptedException ignored) {
          // Only close() ends a loop's threads.
        }
        if (batches == before && inBatch) {
          leader = Thread.currentThread();
          inBatch = false;
          stalled = true;
          moveJobsToPools();
          return true;
        }
        standbyAsleep = batches == before;
      }
      return false;
    }
  }

  /** A job without a pool takes other locks, so the hand-over happens outside this one. */
  private void moveJobsToPools() {
    for (Job job : jobs) {
      tasks.add(() -> job.pool().execute(job.task()));
    }
    jobs.clear();
  }

  private static void runLogged(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException bug) {
      log.error("event=taskFailed", bug);
    } catch (Error fatal) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, fatal);
    }
  }

  private void shutDown() {
    List<Job> left;
    synchronized (lock) {
      left = List.copyOf(jobs);
      jobs.clear();
    }
    left.forEach(job -> runLogged(() -> job.pool().execute(job.task())));
    for (DataConnection connection : connections()) {
      runLogged(() -> connection.closeNow(new ClosedChannelException()));
    }
    try {
      selector.close();
    } catch (IOException e) {
      log.warn("cannot close a selector reason=\"{}\"", e.toString());
    }
  }

  /** Closes the connections and ends the threads; does not wait. */
  @Override
  public void close() {
    synchronized (lock) {
      if (!stopped) {
        stopped = true;
        standbyAsleep = false;
        selector.wakeup();
        lock.notifyAll();
      }
    }
  }

  private static final class LoopThread extends Thread {
    final DataLoop loop;

    LoopThread(DataLoop loop, String name) {
      super(loop::alternate, name);
      this.loop = loop;
      setDaemon(true);
    }
  }
}
