package io.leasefs.simulator.runtime;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts the runs that use each {@link Exemption}, and says which exemptions are used too often.
 *
 * <p>It counts runs and not uses, because one run can use an exemption thousands of times. Runs are
 * independent, so their count is binomial. The limit is the count that is exceeded with a
 * probability of at most one in a million if the exemption keeps to its share. For a share of 2 %,
 * that is 6 of 20 runs, 28 of 500 and 73 of 2,000.
 */
public final class ExemptionTally {
  private static final double FALSE_ALARM_PROBABILITY = 1e-6;

  /** The cases that are more common in storms, whose faults damage disks on any server. */
  private static final Map<Exemption, Double> STORM_SHARES =
      Map.of(
          Exemption.I3_DAMAGED, 0.75,
          Exemption.I3_LOST_DISK, 0.35,
          Exemption.I4_LOST_HISTORY, 0.08,
          Exemption.I6_FORGOTTEN, 0.65,
          Exemption.I6_RESTARTED_DRAINED, 0.04,
          Exemption.I10_REBUILT, 0.33,
          Exemption.I19_CONDEMNED, 0.03,
          Exemption.I29_UNEXAMINED, 0.2);

  /** The same for runs of only the mirror, half of which wipe a site, and half corrupt chunks. */
  private static final Map<Exemption, Double> MIRROR_SHARES =
      Map.of(
          Exemption.I2_SEALED, 0.95,
          Exemption.I3_DAMAGED, 0.8,
          Exemption.I3_LOST_DISK, 0.6,
          Exemption.I6_FORGOTTEN, 0.75,
          Exemption.I8_TRUNCATED, 0.5,
          Exemption.I26_CORRUPTING_FAULTS, 0.5);

  /** The same for liveness runs, whose disks fail as a whole. */
  private static final Map<Exemption, Double> LIVENESS_SHARES =
      Map.of(
          Exemption.I3_DAMAGED, 0.6,
          Exemption.I4_LOST_HISTORY, 0.3,
          Exemption.I6_RESTARTED_DRAINED, 0.1,
          Exemption.I6_SILENT_DRAINED, 0.1,
          Exemption.I6_SILENT_REDUNDANT, 0.05);

  private final Multiset<Exemption> using = EnumMultiset.create(Exemption.class);
  private final Map<Exemption, Double> shares;
  private long runs;

  /** A tally of runs that heal their faults. */
  public ExemptionTally() {
    this(Map.of());
  }

  private ExemptionTally(Map<Exemption, Double> shares) {
    this.shares = shares;
  }

  public static ExemptionTally ofLivenessRuns() {
    return new ExemptionTally(LIVENESS_SHARES);
  }

  public static ExemptionTally ofStormRuns() {
    return new ExemptionTally(STORM_SHARES);
  }

  public static ExemptionTally ofMirrorRuns() {
    return new ExemptionTally(MIRROR_SHARES);
  }

  /** Adds one run. */
  public void add(Coverage run) {
    runs++;
    Arrays.stream(Exemption.values())
        .filter(exemption -> run.exempted().containsKey(exemption.label()))
        .forEach(using::add);
  }

  /** By label, the number of runs that used each exemption at least once. */
  public Map<String, Integer> runsUsing() {
    Map<String, Integer> counts = new TreeMap<>();
    using.forEachEntry((exemption, count) -> counts.put(exemption.label(), count));
    return counts;
  }

  /** One sentence for each exemption that more runs have used than its limit allows. */
  public List<String> excesses() {
    return using.elementSet().stream()
        .filter(exemption -> using.count(exemption) > limit(exemption))
        .map(exemption ->
            "the exemption %s is used by %s of %s schedules, and its limit is %s"
                .formatted(exemption.label(), using.count(exemption), runs, limit(exemption)))
        .toList();
  }

  private long limit(Exemption exemption) {
    return limit(runs, shares.getOrDefault(exemption, exemption.maxShare()));
  }

  /**
   * Sums the binomial distribution from its upper end, in logarithms because its terms underflow.
   */
  static long limit(long runs, double share) {
    double logProbability = runs * Math.log(share);
    double tail = 0;
    for (long count = runs; count > 0; count--) {
      tail += Math.exp(logProbability);
      if (tail > FALSE_ALARM_PROBABILITY) {
        return count;
      }
      logProbability += Math.log(count * (1 - share) / ((runs - count + 1) * share));
    }
    return 0;
  }
}
