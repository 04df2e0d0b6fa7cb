package io.leasefs.server.events;

import io.leasefs.common.model.ClusterEvent;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Passes events to a listener that may block, so that a heartbeat does not wait for a busy disk.
 * Events that do not fit are dropped, which leaves a gap in their numbers. Thread-safe.
 */
public final class EventQueue implements Consumer<ClusterEvent> {
  private final Consumer<ClusterEvent> listener;
  private final Executor executor;
  private final Semaphore room;

  /** Creates a queue. The executor must run one task at a time, in order. */
  public EventQueue(Consumer<ClusterEvent> listener, Executor executor, int capacity) {
    this.listener = listener;
    this.executor = executor;
    this.room = new Semaphore(capacity);
  }

  @Override
  public void accept(ClusterEvent event) {
    if (room.tryAcquire()) {
      executor.execute(() -> {
        room.release();
        listener.accept(event);
      });
    }
  }
}
