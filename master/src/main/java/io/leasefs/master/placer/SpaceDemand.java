package io.leasefs.master.placer;

import io.leasefs.common.edge.Clock;
import io.leasefs.master.term.StateReads;

/** The room that writers are waiting for, and that evictions can free. Control loop only. */
public final class SpaceDemand {
  /** A writer that still waits asks again within this time. */
  private static final long RETRY_NANOS = 2_000_000_000L;

  private final Clock clock;
  private final StateReads metadata;
  private long wantedBytes;
  private long wantedNanos;
  private long freedByNanos;

  SpaceDemand(Clock clock, StateReads metadata) {
    this.clock = clock;
    this.metadata = metadata;
    this.freedByNanos = clock.nanos();
  }

  /** Notes a chunk that found no room, and returns whether its writer should wait for some. */
  boolean await(long bytes) {
    boolean waits = isBeingFreed() || metadata.read(view -> view.evictions().expendableBytes()) > 0;
    if (waits) {
      wantedBytes = Math.max(1, bytes);
      wantedNanos = clock.nanos();
    }
    return waits;
  }

  /** The size of the chunk that a writer has just found no room for, or 0. */
  public long wantedBytes() {
    return clock.nanos() - wantedNanos < RETRY_NANOS ? wantedBytes : 0;
  }

  /** The chunkservers will have reported the space of evicted versions within this time. */
  public void expectRoomWithin(long nanos) {
    freedByNanos = clock.nanos() + nanos;
  }

  public boolean isBeingFreed() {
    return clock.nanos() - freedByNanos < 0;
  }
}
