package io.leasefs.client.file;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.concurrent.SerialExecutor;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Runs asynchronous steps one at a time, in the order in which they were added. Adding and starting
 * are separate, so that a caller can add a step while it holds a lock. Callers bound the queue by
 * waiting for their steps. Thread-safe.
 */
final class StepQueue {
  private record Step(Supplier<CompletableFuture<Void>> action, CompletableFuture<Void> result) {}

  private final SerialExecutor serial = SerialExecutor.direct();
  private final Runnable afterEach;

  // Guarded by this.
  private final ArrayDeque<Step> waiting = new ArrayDeque<>();
  private boolean running;

  /**
   * @param afterEach runs after each step, before its result completes
   */
  StepQueue(Runnable afterEach) {
    this.afterEach = afterEach;
  }

  synchronized CompletableFuture<Void> add(Supplier<CompletableFuture<Void>> action) {
    Step step = new Step(action, new CompletableFuture<>());
    waiting.add(step);
    return step.result();
  }

  /** Starts the next step unless one is running. */
  void run() {
    serial.execute(this::startNext);
  }

  synchronized boolean isIdle() {
    return !running && waiting.isEmpty();
  }

  private void startNext() {
    Step step;
    synchronized (this) {
      if (running || waiting.isEmpty()) {
        return;
      }
      running = true;
      step = waiting.remove();
    }
    CompletableFuture<Void> outcome = Futures.start(step.action());
    Futures.ignore(
        Futures.whenOver(outcome)
            .thenRun(() -> {
              afterEach.run();
              synchronized (this) {
                running = false;
              }
              Futures.pass(outcome, step.result());
              run();
            }));
  }
}
