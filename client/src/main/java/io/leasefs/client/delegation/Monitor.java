package io.leasefs.client.delegation;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.LeaseFsException;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The lock of all delegation state. What may call other code, such as sending a request or
 * completing a future, is queued and runs in order once the lock is free.
 */
final class Monitor {
  private final Scheduler scheduler;
  private final SerialExecutor serial = SerialExecutor.direct();

  // Guarded by this.
  private final ArrayDeque<Runnable> effects = new ArrayDeque<>();

  Monitor(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  <T> T call(Supplier<T> body) {
    try {
      synchronized (this) {
        return body.get();
      }
    } finally {
      runEffects();
    }
  }

  void run(Runnable body) {
    boolean unused =
        call(() -> {
          body.run();
          return true;
        });
  }

  /** For a caller that holds a lock of its own. The effects run on the timer's thread. */
  synchronized <T> T callUnderLock(Supplier<T> body) {
    int before = effects.size();
    T result = body.get();
    if (effects.size() > before) {
      scheduler.after(0, this::runEffects);
    }
    return result;
  }

  /** Queues an effect. The caller holds the lock. */
  synchronized void later(Runnable effect) {
    effects.add(effect);
  }

  /** Starts a request as an effect, and handles its outcome under the lock. */
  <T> void send(
      Supplier<CompletableFuture<T>> request, Consumer<T> done, Consumer<LeaseFsException> failed) {
    later(() ->
        Futures.onDone(
            CompletableFuture.completedFuture(request).thenCompose(Supplier::get),
            value -> run(() -> done.accept(value)),
            failure -> run(() -> failed.accept(failure))));
  }

  void after(long nanos, Runnable body) {
    scheduler.after(nanos, () -> run(body));
  }

  private void runEffects() {
    if (!Thread.holdsLock(this) && hasEffects()) {
      serial.execute(this::runNext);
    }
  }

  private synchronized boolean hasEffects() {
    return !effects.isEmpty();
  }

  private void runNext() {
    Runnable effect;
    synchronized (this) {
      effect = effects.poll();
    }
    if (effect != null) {
      serial.execute(this::runNext);
      effect.run();
    }
  }
}
