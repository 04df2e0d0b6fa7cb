package io.leasefs.client.buffer;

import io.leasefs.client.edge.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Limits the frames in flight of the writers that got no shared buffer. The others wait here in
 * turn, where no timeout runs, instead of in the queues of the network, the chunkservers and the
 * master. Thread-safe.
 */
public final class FramePermits {
  private final Semaphore permits;
  private final long holdNanos;

  /**
   * @param holdNanos a frame loses its permit after this time, so that writers that wait for a
   *     failover do not stop the others
   */
  public FramePermits(int frames, long holdNanos) {
    this.permits = new Semaphore(frames, true);
    this.holdNanos = holdNanos;
  }

  /** Sends a frame once there is a permit. An interrupt ends the wait and stays set. */
  public <T> CompletableFuture<T> send(Supplier<CompletableFuture<T>> frame) {
    try {
      permits.acquire();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return frame.get();
    }
    CompletableFuture<Boolean> held = new CompletableFuture<>();
    Futures.ignore(
        held.completeOnTimeout(true, holdNanos, TimeUnit.NANOSECONDS).thenRun(permits::release));
    return frame.get().whenComplete((done, failure) -> held.complete(true));
  }
}
