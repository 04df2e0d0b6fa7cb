package io.leasefs.client.buffer;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits the frames in flight of the writers that got no shared buffer. The others wait here in
 * turn, where no timeout runs, instead of in the queues of the network, the chunkservers and the
 * master. Thread-safe.
 */
public final class FramePermits {
  private final Semaphore permits;
  private final Executor afterHoldTime;

  /** Counts the frames that were acknowledged after more than the hold time. */
  private final AtomicLong lateAnswers = new AtomicLong();

  /**
   * @param holdNanos a frame loses its permit after this time, so that writers that wait for a
   *     failover do not stop the others. It keeps the permit while other frames are acknowledged
   *     late, because the cluster is then overloaded.
   */
  public FramePermits(int frames, long holdNanos) {
    this(frames, CompletableFuture.delayedExecutor(holdNanos, TimeUnit.NANOSECONDS, Runnable::run));
  }

  FramePermits(int frames, Executor afterHoldTime) {
    this.permits = new Semaphore(frames, true);
    this.afterHoldTime = afterHoldTime;
  }

  /** Sends a frame once there is a permit. An interrupt ends the wait and stays set. */
  public <T> CompletableFuture<T> send(Supplier<CompletableFuture<T>> frame) {
    try {
      permits.acquire();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return frame.get();
    }
    Permit permit = new Permit();
    permit.scheduleExpiry();
    return frame.get().whenComplete((done, failure) -> permit.frameEnded(failure == null));
  }

  int available() {
    return permits.availablePermits();
  }

  private final class Permit {
    private final AtomicBoolean held = new AtomicBoolean(true);
    private volatile boolean late;

    void scheduleExpiry() {
      long before = lateAnswers.get();
      afterHoldTime.execute(() -> {
        late = true;
        if (held.get() && lateAnswers.get() != before) {
          scheduleExpiry();
        } else {
          release();
        }
      });
    }

    void frameEnded(boolean acknowledged) {
      if (acknowledged && late) {
        lateAnswers.incrementAndGet();
      }
      release();
    }

    private void release() {
      if (held.getAndSet(false)) {
        permits.release();
      }
    }
  }
}
