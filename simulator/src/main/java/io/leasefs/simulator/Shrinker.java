package io.leasefs.simulator;

import java.util.Optional;
import java.util.function.Predicate;

/** Finds shorter and simpler runs that fail like a given one. */
public final class Shrinker {
  private Shrinker() {}

  /**
   * Returns the shortest prefix of a failed run that violates the same invariant. The prefix is
   * identical to the failed run, event for event.
   */
  public static Outcome shortest(Outcome failed) {
    String invariant = failed.violation().orElseThrow().invariant();
    return shortest(failed, outcome -> outcome.breaks(invariant));
  }

  /** Returns the shortest prefix of a run that still satisfies the predicate. */
  static Outcome shortest(Outcome failed, Predicate<Outcome> still) {
    Outcome shortest = failed;
    long passes = -1;
    while (shortest.events() - passes > 1) {
      long middle = passes + (shortest.events() - passes) / 2;
      Outcome shorter = Simulation.run(failed.seed(), null, Integer.MAX_VALUE, middle);
      if (still.test(shorter)) {
        shortest = shorter;
      } else {
        passes = middle;
      }
    }
    return shortest;
  }

  /**
   * Returns a run of the same seed with fewer faults that violates the same invariant no later, if
   * there is one. It is easier to read, but may be a different failure.
   */
  public static Optional<Outcome> simpler(Outcome failed) {
    String invariant = failed.violation().orElseThrow().invariant();
    return simpler(failed, outcome -> outcome.breaks(invariant));
  }

  static Optional<Outcome> simpler(Outcome failed, Predicate<Outcome> still) {
    for (int most = 0; most < failed.struck().size(); most++) {
      Outcome simpler = Simulation.run(failed.seed(), null, most, failed.events());
      if (still.test(simpler)) {
        return Optional.of(simpler);
      }
    }
    return Optional.empty();
  }
}
