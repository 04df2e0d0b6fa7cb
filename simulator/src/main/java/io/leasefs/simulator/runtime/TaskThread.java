package io.leasefs.simulator.runtime;

import static java.util.Objects.requireNonNull;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * A thread for a task that may be paused, so that it resumes with its stack and any stale checks
 * intact. Exactly one of the event loop and its strands runs at a time, with explicit handoffs, so
 * the run is as deterministic as on a single thread.
 *
 * <p>A task that holds a lock is not paused: in production other threads would wait for it, but
 * here they would deadlock. It pauses at the next matching point at which it holds no lock.
 */
final class TaskThread {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  /** The only class in the simulated code whose lock is not a monitor. */
  private static final String GUARDED_STATE = "ReplicatedState";

  private static final StackWalker STACK = StackWalker.getInstance();

  /** What the task threw, for the event loop to handle. */
  private @Nullable Throwable thrown;

  private final EventLoop loop;
  private final Thread thread;
  private final Semaphore mayRun = new Semaphore(0);
  private final Semaphore hasStopped = new Semaphore(0);

  /** Events that wait for this task, because they share its thread in production. */
  private final List<EventLoop.Event> behind = new ArrayList<>();

  private EventLoop.@Nullable Event event;
  private @Nullable Host host;
  private boolean done;
  private boolean dying;
  private boolean hasBeenStopped;
  private boolean closed;

  TaskThread(EventLoop loop) {
    this.loop = loop;
    this.thread = new Thread(this::runTasks, "simulation-task");
    thread.setDaemon(true);
    thread.start();
  }

  // ---- on the event loop's thread -----------------------------------------------------------

  /** Assigns the next task. */
  void take(EventLoop.Event next, Host at) {
    event = next;
    host = at;
    thrown = null;
    done = false;
    dying = false;
    hasBeenStopped = false;
  }

  /** Runs the task until it pauses or completes. */
  void go() {
    mayRun.release();
    hasStopped.acquireUninterruptibly();
  }

  /** Makes the task abort at its next pause point. */
  void die() {
    dying = true;
  }

  boolean isDying() {
    return dying;
  }

  /** Returns whether the current task has ever been paused. */
  boolean hasBeenStopped() {
    return hasBeenStopped;
  }

  boolean isDone() {
    return done;
  }

  @Nullable Throwable thrown() {
    return thrown;
  }

  EventLoop.Event event() {
    return requireNonNull(event);
  }

  Host host() {
    return requireNonNull(host);
  }

  List<EventLoop.Event> behind() {
    return behind;
  }

  /** Ends the thread. Its task must have completed. */
  void close() {
    closed = true;
    mayRun.release();
  }

  // ---- on the task thread -------------------------------------------------------------------

  private void runTasks() {
    while (true) {
      mayRun.acquireUninterruptibly();
      if (closed) {
        return;
      }
      try {
        event().run();
      } catch (Throwable t) {
        thrown = t;
      }
      done = true;
      hasStopped.release();
    }
  }

  /**
   * Called at each pause point. {@code what} and {@code detail} describe the pause in the trace.
   */
  void pass(PausePoint point, String what, String detail) {
    if (dying) {
      throw new ProcessDied(host().name());
    }
    PauseTarget aim = host().aim();
    if (aim == null || !aim.isAt(event().what()) || !aim.hits(point) || holdsLock()) {
      return;
    }
    host().setAim(null);
    hasBeenStopped = true;
    loop.stopped(this, point, point + " " + what + (detail.isEmpty() ? "" : " " + detail), aim);
    hasStopped.release();
    mayRun.acquireUninterruptibly();
    if (dying) {
      throw new ProcessDied(host().name());
    }
  }

  private static boolean holdsLock() {
    ThreadInfo self =
        THREADS.getThreadInfo(new long[] {Thread.currentThread().threadId()}, true, false)[0];
    return self.getLockedMonitors().length > 0
        || STACK.walk(
            frames -> frames.anyMatch(frame -> frame.getClassName().endsWith(GUARDED_STATE)));
  }
}
