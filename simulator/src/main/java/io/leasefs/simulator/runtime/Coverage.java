package io.leasefs.simulator.runtime;

import java.util.Map;
import java.util.TreeMap;

/**
 * Counts what the checks did, so that one which cannot fail is noticed.
 *
 * @param evaluated by invariant, how often its main check had something to judge
 * @param exempted by the label of an {@link Exemption}, how often it excused a case from a check
 * @param removed by reason, how often a server removed a replica
 * @param reached how often the run was in each situation that a regression seed may be kept for
 */
public record Coverage(
    Map<String, Long> evaluated,
    Map<String, Long> exempted,
    Map<String, Long> removed,
    Map<String, Long> reached) {
  public Coverage() {
    this(new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), new TreeMap<>());
  }

  public void add(Coverage other) {
    other.evaluated.forEach((name, count) -> evaluated.merge(name, count, Long::sum));
    other.exempted.forEach((name, count) -> exempted.merge(name, count, Long::sum));
    other.removed.forEach((name, count) -> removed.merge(name, count, Long::sum));
    other.reached.forEach((name, count) -> reached.merge(name, count, Long::sum));
  }
}
