package io.leasefs.chunkserver;

import io.leasefs.chunkserver.pipeline.RetryPace;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tracks whether one replica is stalled, which means that it keeps asking for timer ticks but has
 * not changed since the last one. The ticks of a stalled replica only repeat messages, so they are
 * spaced out when a server has many such replicas. Confined to the replica's executor.
 */
final class StallTracker {
  /** A replica whose next tick is further away than this is idle, and not retrying anything. */
  private static final long RETRYING_NANOS = 1_000_000_000L;

  /** The number of stalled replicas on this server. */
  private final AtomicInteger stalledReplicas;

  private boolean changedSinceTick = true;
  private boolean stalled;

  StallTracker(AtomicInteger stalledReplicas) {
    this.stalledReplicas = stalledReplicas;
  }

  /**
   * Records an event that the replica has handled.
   *
   * @param changed whether the replica's report to the master has changed
   * @param dueAt when the replica wants its next tick
   * @return when it gets that tick
   */
  long handled(ReplicaEvent event, boolean changed, long dueAt, long now) {
    boolean ticked = event instanceof ReplicaEvent.Tick;
    changedSinceTick |= changed || !(ticked || isPartOfRetrying(event));
    setStalled(!changedSinceTick && (ticked || stalled) && dueAt <= now + RETRYING_NANOS);
    changedSinceTick &= !ticked;
    long pause = stalled ? RetryPace.pauseNanos(stalledReplicas.get()) : 0;
    return pause == 0 ? dueAt : Math.max(dueAt, now + pause);
  }

  /** The replica is no longer in memory. */
  void close() {
    setStalled(false);
  }

  private static boolean isPartOfRetrying(ReplicaEvent event) {
    return event instanceof ReplicaEvent.PeerBroken || event instanceof ReplicaEvent.PeerArrived;
  }

  private void setStalled(boolean next) {
    if (stalled != next) {
      stalled = next;
      stalledReplicas.addAndGet(next ? 1 : -1);
    }
  }
}
