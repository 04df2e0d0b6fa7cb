package io.leasefs.master.placement;

import io.leasefs.common.model.Locality;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The placement rules of GFS (section 4.2): prefer disks with below-average use and servers with
 * little write load, and spread replicas across racks. Each step picks the candidate on the least
 * crowded rack, then one that is not slow, then the lowest cost, and never the same server twice.
 * Once the chunk is on two racks, a larger rack may hold more of it; see {@link RackSizes}. The
 * first replica goes near the writer. The chain starts at the nearest server and enters each rack
 * once.
 */
public final class SpreadPlacement {
  private SpreadPlacement() {}

  /**
   * Chooses up to {@code count} candidates, in chain order. This is a pure function.
   *
   * @param taken the racks of the existing replicas
   * @param sizes decides how many of these and the new replicas a rack should hold
   * @param bytesNeeded the space that a replica needs
   * @param salt breaks ties
   */
  public static List<Candidate> choose(
      List<Candidate> candidates,
      List<String> taken,
      RackSizes sizes,
      int count,
      long bytesNeeded,
      long salt) {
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
    Costs costs = new Costs(rest, bytesNeeded);
    int replication = taken.size() + count;
    List<Candidate> chosen = new ArrayList<>();
    while (chosen.size() < count && !rest.isEmpty()) {
      RackSizes weights = replicasOnRack.size() < 2 ? RackSizes.EQUAL : sizes;
      Comparator<Candidate> bestFirst =
          Comparator.comparingInt((Candidate one) ->
                  weights.crowding(
                      one.rack(), replicasOnRack.getOrDefault(one.rack(), 0) + 1, replication))
              .thenComparing(Candidate::slow)
              .thenComparingInt(one ->
                  chosen.isEmpty() && costs.mayPrefer(one) ? one.distance() : Locality.ELSEWHERE)
              .thenComparingDouble(costs::of)
              .thenComparingLong(one -> mix(one.server().hashCode(), salt));
      Candidate next = Collections.min(rest, bestFirst);
      chosen.add(next);
      replicasOnRack.merge(next.rack(), 1, Integer::sum);
      rest.removeIf(candidate -> candidate.server().equals(next.server()));
    }
    return chosen.isEmpty() ? chosen : chain(chosen, salt);
  }

  private static List<Candidate> chain(List<Candidate> chosen, long salt) {
    Candidate primary =
        Collections.min(
            chosen,
            Comparator.comparing(Candidate::slow)
                .thenComparingInt(Candidate::distance)
                .thenComparingInt(Candidate::leases));
    chosen.remove(primary);
    chosen.addFirst(primary);
    if (chosen.size() > 2) {
      // The last member forwards nothing. In the order of choice, some servers would never be last.
      Collections.rotate(chosen.subList(1, chosen.size()), Long.hashCode(salt));
    }
    return RackOrder.grouped(chosen, Candidate::rack);
  }

  /** The cost of one more replica on each of some candidates. */
  private static final class Costs {
    /** Outweighs the differences between servers that take turns, but not a much fuller disk. */
    private static final double STREAM_COST = 0.16;

    /**
     * Servers differ by a few chunks all the time, which must not make their write loads differ.
     */
    private static final double EVEN_CHUNKS = 16;

    private static final double MAX_EXCESS_USE = 0.1;
    private static final int MAX_EXCESS_STREAMS = 4;

    private final OtherFiles otherFiles;
    private final long chunkBytes;
    private final double meanUse;
    private final double meanStreams;
    private final double meanLoad;

    Costs(List<Candidate> candidates, long chunkBytes) {
      this.chunkBytes = chunkBytes;
      otherFiles = new OtherFiles(candidates.stream().mapToDouble(Costs::otherUse));
      meanLoad = candidates.stream().mapToDouble(this::load).average().orElse(0);
      meanUse = candidates.stream().mapToDouble(Costs::used).average().orElse(0);
      meanStreams = candidates.stream().mapToInt(Candidate::streams).average().orElse(0);
    }

    /** Whether it has the space and the time to take more than its share from nearby writers. */
    boolean mayPrefer(Candidate candidate) {
      return used(candidate) <= meanUse + MAX_EXCESS_USE
          && candidate.streams() <= 2 * meanStreams + MAX_EXCESS_STREAMS;
    }

    /**
     * On a server of average load, a replica placed in the last minute costs as much as 2% of the
     * disk. It costs less on an emptier server, which therefore receives more, but never all,
     * writes.
     */
    double of(Candidate candidate) {
      double even = EVEN_CHUNKS * chunkBytes / Math.max(1, candidate.totalBytes());
      double relative = meanLoad > 0 ? (load(candidate) + even) / (meanLoad + even) : 1;
      double weight = Math.clamp(relative * relative, 1.0 / 3, 3);
      return inSteps(used(candidate))
          + 0.02 * weight * (candidate.recentCreations() + 1)
          + STREAM_COST * candidate.streams();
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

  static long mix(long value, long salt) {
    long z = (value ^ salt) * 0xbf58476d1ce4e5b9L;
    return z ^ (z >>> 31);
  }
}
