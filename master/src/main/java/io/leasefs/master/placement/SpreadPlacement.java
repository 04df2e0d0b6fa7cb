package io.leasefs.master.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The placement rules of GFS (section 4.2): prefer disks with below-average use and servers with
 * few recent creations, and spread replicas across racks. Each step picks the candidate with the
 * fewest replicas on its rack, then the lowest cost, and never the same server twice. The chosen
 * server with the fewest leases becomes the primary.
 */
public final class SpreadPlacement implements PlacementPolicy {
  @Override
  public List<Candidate> choose(
      List<Candidate> candidates, List<String> taken, int count, long bytesNeeded, long salt) {
    Map<String, Integer> replicasOnRack = new HashMap<>();
    for (String rack : taken) {
      replicasOnRack.merge(rack, 1, Integer::sum);
    }
    List<Candidate> rest = new ArrayList<>();
    for (Candidate candidate : candidates) {
      if (candidate.freeBytes() >= bytesNeeded) {
        rest.add(candidate);
      }
    }
    Costs costs = new Costs(rest);
    List<Candidate> chosen = new ArrayList<>();
    while (chosen.size() < count && !rest.isEmpty()) {
      Candidate best = rest.get(0);
      for (Candidate candidate : rest) {
        if (isBetter(candidate, best, replicasOnRack, costs, salt)) {
          best = candidate;
        }
      }
      Candidate next = best;
      chosen.add(next);
      replicasOnRack.merge(next.rack(), 1, Integer::sum);
      rest.removeIf(candidate -> candidate.server().equals(next.server()));
    }
    moveFewestLeasesFirst(chosen);
    if (chosen.size() > 2) {
      // The last member forwards nothing. In the order of choice, some servers would never be last.
      Collections.rotate(chosen.subList(1, chosen.size()), Long.hashCode(salt));
    }
    return chosen;
  }

  private static boolean isBetter(
      Candidate one, Candidate other, Map<String, Integer> replicasOnRack, Costs costs, long salt) {
    int onRack = replicasOnRack.getOrDefault(one.rack(), 0);
    int onOtherRack = replicasOnRack.getOrDefault(other.rack(), 0);
    if (onRack != onOtherRack) {
      return onRack < onOtherRack;
    }
    double cost = costs.of(one);
    double otherCost = costs.of(other);
    return cost != otherCost
        ? cost < otherCost
        : mix(one.server().hashCode(), salt) < mix(other.server().hashCode(), salt);
  }

  /** The cost of one more replica on each of some candidates. */
  private static final class Costs {
    private final OtherFiles otherFiles;
    private final double meanLoad;

    Costs(List<Candidate> candidates) {
      otherFiles = new OtherFiles(candidates.stream().mapToDouble(Costs::otherUse));
      meanLoad = candidates.stream().mapToDouble(this::load).average().orElse(0);
    }

    /**
     * On a server of average load, a replica placed in the last minute costs as much as 2% of the
     * disk. It costs less on an emptier server, which therefore receives more, but never all,
     * writes.
     */
    double of(Candidate candidate) {
      double relative = meanLoad > 0 ? load(candidate) / meanLoad : 1;
      double weight = Math.clamp(relative * relative, 1.0 / 3, 3);
      return inSteps(used(candidate)) + 0.02 * weight * (candidate.recentCreations() + 1);
    }

    private double load(Candidate candidate) {
      return candidate.load() + inSteps(otherFiles.counted(otherUse(candidate)));
    }

    /** Rounds down to five percent, so that a few bytes more or less do not decide. */
    private static double inSteps(double fraction) {
      return Math.floor(fraction * 20) / 20;
    }

    private static double otherUse(Candidate candidate) {
      return used(candidate) - candidate.load();
    }

    private static double used(Candidate candidate) {
      return candidate.totalBytes() <= 0
          ? 1
          : 1 - (double) candidate.freeBytes() / candidate.totalBytes();
    }
  }

  private static long mix(long value, long salt) {
    long z = (value ^ salt) * 0xbf58476d1ce4e5b9L;
    return z ^ (z >>> 31);
  }

  private static void moveFewestLeasesFirst(List<Candidate> chosen) {
    int first = 0;
    for (int i = 1; i < chosen.size(); i++) {
      if (chosen.get(i).leases() < chosen.get(first).leases()) {
        first = i;
      }
    }
    if (first > 0) {
      chosen.add(0, chosen.remove(first));
    }
  }
}
