package io.leasefs.mirror.tree;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A semaphore that serves its waiters in order. Confined to the steps of a job. */
final class Permits {
  private record Waiter(int count, CompletableFuture<Void> granted) {}

  private final Steps steps;
  private final Queue<Waiter> waiters = new ArrayDeque<>();
  private int free;

  Permits(Steps steps, int count) {
    this.steps = steps;
    this.free = count;
  }

  /** Holds permits while a task runs. */
  <T> CompletableFuture<T> with(int count, Supplier<CompletableFuture<T>> task) {
    var granted = new CompletableFuture<Void>();
    waiters.add(new Waiter(count, granted));
    grant();
    return granted.thenCompose(_ -> task.get()).whenComplete((_, _) -> release(count));
  }

  boolean tryAcquire() {
    if (free == 0 || !waiters.isEmpty()) {
      return false;
    }
    free--;
    return true;
  }

  void release(int count) {
    free += count;
    grant();
  }

  private void grant() {
    while (!waiters.isEmpty() && waiters.element().count() <= free) {
      Waiter first = waiters.remove();
      free -= first.count();
      steps.later(() -> first.granted().complete(null));
    }
  }
}
