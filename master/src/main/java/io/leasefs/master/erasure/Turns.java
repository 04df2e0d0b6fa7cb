package io.leasefs.master.erasure;

import io.leasefs.common.edge.Clock;
import io.leasefs.master.term.Slice;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.function.Consumer;

/** The running conversions, which take turns to be checked when they are many. */
final class Turns<T> {
  private static final int MIN_PER_STEP = 8;

  /** A round takes about half a second, unless the steps run out of time. */
  private static final int STEPS_PER_ROUND = 10;

  private final SequencedSet<T> waiting = new LinkedHashSet<>();

  void add(T conversion) {
    waiting.add(conversion);
  }

  boolean remove(T conversion) {
    return waiting.remove(conversion);
  }

  int size() {
    return waiting.size();
  }

  /** Checks those that have waited longest. The check may add and remove conversions. */
  void step(Clock clock, Consumer<T> check) {
    int share = Math.max(MIN_PER_STEP, size() / STEPS_PER_ROUND);
    Slice slice = new Slice(clock, Math.min(size(), share));
    while (!waiting.isEmpty() && slice.take()) {
      T next = waiting.getFirst();
      waiting.addLast(next);
      check.accept(next);
    }
  }
}
