package io.leasefs.chunkserver.fault;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Scheduler;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Delays the messages in one direction of a stream. They stay in order even if the delay shrinks.
 */
final class DelayedMessages {
  private static final int MAX_MESSAGES = 1_024;
  private static final long MAX_BYTES = 4 << 20;

  private record Held(long untilNanos, long bytes, Runnable message) {}

  private final Clock clock;
  private final Scheduler scheduler;
  private final LongSupplier delayNanos;
  private volatile Runnable drained = () -> {};

  /** Guarded by this. */
  private final ArrayDeque<Held> held = new ArrayDeque<>();

  /** The total size of the held messages. Guarded by this. */
  private long bytes;

  /** Whether a delivery task is running or scheduled. Guarded by this. */
  private boolean delivering;

  DelayedMessages(Clock clock, Scheduler scheduler, LongSupplier delayNanos) {
    this.clock = clock;
    this.scheduler = scheduler;
    this.delayNanos = delayNanos;
  }

  /**
   * Holds a message back if it must be delayed, and later delivers it on a scheduler thread.
   *
   * @param message called only if the message is held
   * @return false if there is no delay, in which case the caller delivers the message
   */
  synchronized boolean holds(long messageBytes, Supplier<Runnable> message) {
    long delay = delayNanos.getAsLong();
    if (delay == 0 && !delivering) {
      return false;
    }
    held.addLast(new Held(clock.nanos() + delay, messageBytes, message.get()));
    bytes += messageBytes;
    if (!delivering) {
      delivering = true;
      var _ = scheduler.after(delay, this::deliver);
    }
    return true;
  }

  private void deliver() {
    while (true) {
      Held first;
      boolean nowDrained;
      synchronized (this) {
        first = held.peekFirst();
        if (first == null) {
          delivering = false;
          return;
        }
        long wait = first.untilNanos - clock.nanos();
        if (wait > 0) {
          var _ = scheduler.after(wait, this::deliver);
          return;
        }
        boolean full = isFull();
        held.removeFirst();
        bytes -= first.bytes;
        nowDrained = full && !isFull();
      }
      first.message.run();
      if (nowDrained) {
        drained.run();
      }
    }
  }

  /** Whether so much is held that senders should wait. */
  synchronized boolean isFull() {
    return held.size() >= MAX_MESSAGES || bytes >= MAX_BYTES;
  }

  /** Sets the task that runs whenever the queue stops being full. */
  void onDrained(Runnable task) {
    drained = task;
  }
}
