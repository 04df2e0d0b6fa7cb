package io.leasefs.server.threads;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that runs tasks one at a time, in submission order. The queue is unbounded, so callers
 * must limit what they submit.
 */
public final class SerialThread implements Executor, AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(SerialThread.class);
  private static final long STOP_MILLIS = 2_000;

  private final LinkedBlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final Thread thread;
  private volatile boolean stopping;

  public SerialThread(String name) {
    thread = new Thread(this::run, name);
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  /** The number of queued tasks. */
  public int waiting() {
    return tasks.size();
  }

  private void run() {
    while (!stopping) {
      try {
        tasks.take().run();
      } catch (InterruptedException e) {
        return;
      } catch (RuntimeException e) {
        // Later tasks must still run.
        logger.error("task failed thread={}", thread.getName(), e);
      }
    }
  }

  /** Drops the queued tasks and waits briefly for a running one to finish. */
  @Override
  public void close() {
    stopping = true;
    tasks.add(() -> {});
    try {
      thread.join(STOP_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
