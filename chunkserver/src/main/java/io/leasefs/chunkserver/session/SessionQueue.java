package io.leasefs.chunkserver.session;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Passes tasks to the session's thread in order. A task that is not urgent does not wake the
 * thread, but runs just before the next task that does. Thread-safe.
 */
final class SessionQueue implements Executor {
  static final int MAX_DEFERRED = 250;

  private final Executor thread;

  /** Guarded by this. */
  private final List<Runnable> deferred = new ArrayList<>();

  SessionQueue(Executor thread) {
    this.thread = thread;
  }

  /** Returns false, and drops the task, if too many are waiting. */
  synchronized boolean tryDefer(Runnable task) {
    return deferred.size() < MAX_DEFERRED && deferred.add(task);
  }

  @Override
  public synchronized void execute(Runnable task) {
    List<Runnable> earlier = List.copyOf(deferred);
    deferred.clear();
    thread.execute(() -> {
      earlier.forEach(Runnable::run);
      task.run();
    });
  }
}
