package io.leasefs.common.peer;

import io.leasefs.common.api.Wait;
import io.leasefs.common.edge.Clock;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Adds up how long calls wait for something. It includes the calls that are still waiting, because
 * those explain a client that hangs. Thread-safe; a call takes no lock and allocates nothing.
 *
 * <p>The total is the sum of all end times minus the sum of all start times, with the present as
 * the end of each unfinished wait. One long holds that difference, in microseconds, and in its low
 * bits the number of unfinished waits, so that both change in one step. The difference may wrap
 * around, since only its growth is used.
 */
public final class WaitTimer {
  private static final int COUNT_BITS = 20;
  private static final long COUNT_MASK = (1L << COUNT_BITS) - 1;

  private final Clock clock;
  private final AtomicLong state = new AtomicLong();
  private final AtomicLong calls = new AtomicLong();

  /** The total at the last {@link #take}. Guarded by this. */
  private long taken;

  public WaitTimer(Clock clock) {
    this.clock = clock;
  }

  /** Starts a wait, which the caller must end exactly once. */
  public void begin() {
    calls.incrementAndGet();
    state.addAndGet(1 - now());
  }

  public void end() {
    state.addAndGet(now() - 1);
  }

  /** Returns what has been added since the previous call. */
  public synchronized Wait take() {
    long current = state.get();
    long waiting = current & COUNT_MASK;
    long total = current - waiting + waiting * now();
    long micros = Math.max(0, (total - taken) >> COUNT_BITS);
    taken += micros << COUNT_BITS;
    return new Wait(calls.getAndSet(0), micros * 1_000);
  }

  private long now() {
    return (clock.nanos() / 1_000) << COUNT_BITS;
  }
}
