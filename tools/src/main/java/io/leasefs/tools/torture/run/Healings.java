package io.leasefs.tools.torture.run;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Reverts each fault at its time, on a thread of its own. A restart can take minutes on a loaded
 * machine, and the other faults must not last until it has ended. One thread schedules and
 * finishes, and any thread may ask.
 */
final class Healings {
  private final Set<Healing> pending = ConcurrentHashMap.newKeySet();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final Consumer<String> story;

  /** {@code story} receives a line for each failure, from any thread. */
  Healings(Consumer<String> story) {
    this.story = story;
  }

  /** Runs the action at this {@link System#nanoTime}. The servers are faulty until it has ended. */
  void schedule(long dueNanos, List<String> servers, Runnable action) {
    Healing healing = new Healing(dueNanos, servers, action);
    pending.add(healing);
    healing.thread.start();
  }

  boolean isFaulty(String server) {
    return pending.stream().anyMatch(healing -> healing.servers.contains(server));
  }

  /** Whether an action has been due for at least this long, and has not ended. */
  boolean hasRunFor(long nanos) {
    long now = System.nanoTime();
    return pending.stream().anyMatch(healing -> now - healing.dueNanos >= nanos);
  }

  /** Returns a line for each action that has failed. */
  List<String> failures() {
    return List.copyOf(failures);
  }

  /** Runs all remaining actions at once, and waits until they have ended. */
  void finish() throws InterruptedException {
    List<Healing> remaining = List.copyOf(pending);
    remaining.forEach(healing -> healing.early.countDown());
    for (Healing healing : remaining) {
      healing.thread.join();
    }
  }

  /** Drops the remaining actions, and interrupts those that are running. */
  void cancel() {
    pending.forEach(healing -> healing.thread.interrupt());
  }

  private final class Healing {
    final List<String> servers;
    final CountDownLatch early = new CountDownLatch(1);
    final Thread thread;
    volatile long dueNanos;

    Healing(long dueNanos, List<String> servers, Runnable action) {
      this.dueNanos = dueNanos;
      this.servers = servers;
      this.thread =
          Thread.ofPlatform().name("healing " + servers).daemon().unstarted(() -> run(action));
    }

    private void run(Runnable action) {
      try {
        if (early.await(dueNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          dueNanos = System.nanoTime();
        }
        if (!thread.isInterrupted()) {
          action.run();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } catch (RuntimeException e) {
        String line = String.join(" or ", servers) + " did not come up again: " + e.getMessage();
        failures.add(line);
        story.accept(line);
      } finally {
        pending.remove(this);
      }
    }
  }
}
