package io.leasefs.simulator.workload;

/** A period of simulated time, in nanoseconds, that includes both of its ends. */
record Interval(long from, long to) {
  /** The end of a period that is not over. */
  static final long OPEN = Long.MAX_VALUE;

  static final Interval EMPTY = new Interval(OPEN, 0);

  boolean isEmpty() {
    return from > to;
  }

  Interval intersect(Interval other) {
    return new Interval(Math.max(from, other.from), Math.min(to, other.to));
  }

  /** The shortest interval that contains both. */
  Interval span(Interval other) {
    if (isEmpty() || other.isEmpty()) {
      return isEmpty() ? other : this;
    }
    return new Interval(Math.min(from, other.from), Math.max(to, other.to));
  }
}
