package io.leasefs.tools.bench;

import io.leasefs.client.LeaseFs;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Repeats a call on its own thread, and keeps the longest time that one call took. */
final class LatencyProbe implements AutoCloseable {
  private static final long REST_NANOS = Duration.ofMillis(2).toNanos();

  private final AtomicLong calls = new AtomicLong();
  private final AtomicLong longestNanos = new AtomicLong();
  private final CompletableFuture<Void> loop;
  private volatile boolean stopping;

  LatencyProbe(Runnable call) {
    loop =
        CompletableFuture.runAsync(
            () -> repeat(call), task -> Thread.ofPlatform().daemon().start(task));
  }

  private void repeat(Runnable call) {
    while (!stopping) {
      long began = System.nanoTime();
      call.run();
      longestNanos.accumulateAndGet(System.nanoTime() - began, Math::max);
      calls.incrementAndGet();
      LockSupport.parkNanos(REST_NANOS);
    }
  }

  /**
   * Waits for so many more calls, and returns the longest since this method last returned. Throws
   * the error of a call that failed.
   */
  double longestMillisAfter(int moreCalls) {
    long target = calls.get() + moreCalls;
    while (calls.get() < target) {
      if (loop.isDone()) {
        LeaseFs.join(loop);
      }
      LockSupport.parkNanos(REST_NANOS);
    }
    return longestNanos.getAndSet(0) / 1e6;
  }

  @Override
  public void close() {
    stopping = true;
    LeaseFs.join(loop);
  }
}
