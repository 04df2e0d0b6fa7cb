package io.leasefs.master.term;

import io.leasefs.common.edge.Clock;

/**
 * How much background work one task of the control loop may do. A job calls {@link #take} before
 * each item, and continues in a later task when it is refused, so that heartbeats run in between.
 *
 * <p>A slice ends after five milliseconds. It also ends after a number of items, because a
 * simulated clock stands still during a task. The first item is always allowed.
 */
public final class Slice {
  private static final long MAX_NANOS = 5_000_000;

  private final Clock clock;
  private final long startNanos;
  private final int maxItems;
  private int taken;

  public Slice(Clock clock, int maxItems) {
    this.clock = clock;
    this.startNanos = clock.nanos();
    this.maxItems = maxItems;
  }

  /** Counts one more item, or returns false if the slice is over. */
  public boolean take() {
    if (isOver()) {
      return false;
    }
    taken++;
    return true;
  }

  public boolean isOver() {
    return taken > 0 && (taken >= maxItems || clock.nanos() - startNanos >= MAX_NANOS);
  }
}
