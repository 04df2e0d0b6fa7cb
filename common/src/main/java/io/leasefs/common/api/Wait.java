package io.leasefs.common.api;

/**
 * How many calls began to wait for something in a period, and how long all calls waited for it.
 * Calls that wait at the same time each count, so that can be longer than the period.
 */
@Internal
public record Wait(long calls, long nanos) {
  public static final Wait NONE = new Wait(0, 0);

  /** Keeps the sum of two from overflowing, whatever a client has reported. */
  private static final long MAX = 1L << 60;

  public Wait {
    calls = Math.max(0, Math.min(calls, MAX));
    nanos = Math.max(0, Math.min(nanos, MAX));
  }

  public Wait plus(Wait other) {
    return new Wait(calls + other.calls, nanos + other.nanos);
  }

  public boolean isEmpty() {
    return calls == 0 && nanos == 0;
  }
}
