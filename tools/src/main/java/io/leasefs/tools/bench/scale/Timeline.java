package io.leasefs.tools.bench.scale;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Scheduler;
import java.util.ArrayDeque;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Runs a cluster on one thread in simulated time. The tasks of the masters share one core, and each
 * occupies it for as long as the {@link TaskMeter} says. Chunkservers and clients take no time, and
 * their timers stay punctual while that core is busy.
 */
final class Timeline implements Clock, Scheduler {
  /** The time that a message takes from one machine to another. */
  static final long LATENCY_NANOS = 250_000;

  private static final long START_WALL_MILLIS = 1_800_000_000_000L;

  /** What a period of simulated time has cost the masters. */
  record Cost(double seconds, double cpuSeconds, double longestTaskMillis) {
    double percentOfCore() {
      return 100 * cpuSeconds / seconds;
    }
  }

  private static final class Event implements Comparable<Event>, Cancellable {
    final long dueNanos;
    final long number;
    @Nullable Runnable task;

    Event(long dueNanos, long number, Runnable task) {
      this.dueNanos = dueNanos;
      this.number = number;
      this.task = task;
    }

    @Override
    public int compareTo(Event other) {
      return dueNanos == other.dueNanos
          ? Long.compare(number, other.number)
          : Long.compare(dueNanos, other.dueNanos);
    }

    @Override
    public void cancel() {
      task = null;
    }
  }

  private final TaskMeter meter;
  private final Queue<Event> events = new PriorityQueue<>();
  private final Queue<Runnable> controlTasks = new ArrayDeque<>();
  private final Queue<Runnable> otherTasks = new ArrayDeque<>();
  private long now = 1_000_000_000;
  private long eventCount;
  private boolean inTask;
  private boolean controlRanLast;
  private long busyUntilNanos;
  private long cpuNanos;
  private long longestNanos;

  Timeline(TaskMeter meter) {
    this.meter = meter;
  }

  @Override
  public long nanos() {
    return inTask ? now + meter.elapsedNanos() : now;
  }

  @Override
  public long wallMillis() {
    return START_WALL_MILLIS + nanos() / 1_000_000;
  }

  @Override
  public Cancellable after(long delayNanos, Runnable task) {
    Event event = new Event(nanos() + Math.max(0, delayNanos), eventCount++, task);
    events.add(event);
    return event;
  }

  /** Runs a task when a message that is sent now arrives. */
  void send(Runnable arrival) {
    after(LATENCY_NANOS, arrival);
  }

  /** Queues a task of a master's control loop. */
  void onControlLoop(Runnable task) {
    controlTasks.add(task);
  }

  /** Queues a task of another thread of a master. These take turns with the control loop. */
  void onOtherThread(Runnable task) {
    otherTasks.add(task);
  }

  /** Runs the next event or task. */
  void step() {
    long start = coreFreeNanos();
    boolean idle = controlTasks.isEmpty() && otherTasks.isEmpty();
    if (idle || (!events.isEmpty() && events.element().dueNanos <= start)) {
      Event event = events.remove();
      now = event.dueNanos;
      if (event.task != null) {
        event.task.run();
      }
    } else {
      now = start;
      controlRanLast = otherTasks.isEmpty() || (!controlRanLast && !controlTasks.isEmpty());
      runTask((controlRanLast ? controlTasks : otherTasks).remove());
    }
  }

  private long coreFreeNanos() {
    return Math.max(now, busyUntilNanos);
  }

  private void runTask(Runnable task) {
    inTask = true;
    meter.begin();
    task.run();
    long tookNanos = meter.end();
    inTask = false;
    busyUntilNanos = now + tookNanos;
    cpuNanos += tookNanos;
    longestNanos = Math.max(longestNanos, tookNanos);
  }

  /** Measures the tasks that run during an action. Measurements may be nested. */
  Cost measure(Runnable action) {
    long startNanos = coreFreeNanos();
    long cpuBefore = cpuNanos;
    long longestBefore = longestNanos;
    longestNanos = 0;
    action.run();
    Cost cost =
        new Cost(
            (coreFreeNanos() - startNanos) / 1e9, (cpuNanos - cpuBefore) / 1e9, longestNanos / 1e6);
    longestNanos = Math.max(longestBefore, longestNanos);
    return cost;
  }

  /** The longest task since the start. */
  double longestTaskMillis() {
    return longestNanos / 1e6;
  }
}
