package io.leasefs.master.gc;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.gc.Shortage.Gap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * Chooses the trash entries whose eviction ends one shortage of disk space. It is offered
 * candidates in the order of eviction, and takes the first ones that free space on the servers
 * whose gaps they close first. Single-threaded, with no clock.
 */
final class EvictionPlanner {
  /** Evicting all these entries frees these bytes. */
  record Candidate(Set<Long> deletions, Map<ServerDisk, Long> bytes) {}

  /** A gap that the deletions on their way leave open. */
  private static final class OpenGap {
    final Gap gap;
    final long lackingBytes;
    long offeredBytes;

    OpenGap(Gap gap, long lackingBytes) {
      this.gap = gap;
      this.lackingBytes = lackingBytes;
    }

    long leftBytes() {
      return lackingBytes - offeredBytes;
    }
  }

  private final Map<ServerDisk, OpenGap> gapOfDisk = new HashMap<>();
  private final List<OpenGap> gaps = new ArrayList<>();
  private final List<Candidate> useful = new ArrayList<>();
  private final Set<Long> usefulEntries = new HashSet<>();

  /** The servers on which the candidates close a gap, including its extra bytes. */
  private final Set<ServerId> served = new LinkedHashSet<>();

  private final int servers;
  private final long extraBytes;
  private final int minEntries;

  /**
   * @param comingBytes what earlier deletions will still free in a gap
   * @param minEntries so many entries are evicted even if fewer should be enough
   */
  EvictionPlanner(Shortage shortage, ToLongFunction<Gap> comingBytes, int minEntries) {
    this.extraBytes = shortage.extraBytes();
    this.minEntries = minEntries;
    Set<ServerId> covered = new HashSet<>();
    for (Gap gap : shortage.gaps()) {
      long lacking = gap.bytes() - comingBytes.applyAsLong(gap);
      if (lacking <= 0) {
        covered.add(gap.server());
      } else {
        gaps.add(new OpenGap(gap, lacking));
      }
    }
    gaps.removeIf(open -> covered.contains(open.gap.server()));
    for (OpenGap open : gaps) {
      open.gap
          .disks()
          .forEach(disk -> gapOfDisk.put(new ServerDisk(open.gap.server(), disk), open));
    }
    this.servers = Math.max(0, shortage.servers() - covered.size());
  }

  /** Whether the shortage ends without any further eviction. */
  boolean isCovered() {
    return servers == 0;
  }

  /** Whether further candidates would not change the plan. */
  boolean hasEnough() {
    return isCovered() || (served.size() >= servers && usefulEntries.size() >= minEntries);
  }

  /** Returns whether the candidate frees space in a gap. */
  boolean offer(Candidate candidate) {
    boolean helps = false;
    for (Map.Entry<ServerDisk, Long> freed : candidate.bytes().entrySet()) {
      OpenGap open = gapOfDisk.get(freed.getKey());
      if (open != null && freed.getValue() > 0) {
        helps = true;
        open.offeredBytes += freed.getValue();
        if (open.leftBytes() + extraBytes <= 0) {
          served.add(open.gap.server());
        }
      }
    }
    if (helps) {
      useful.add(candidate);
      usefulEntries.addAll(candidate.deletions());
    }
    return helps;
  }

  /** The number of entries in the candidates that free space in a gap. */
  int usefulEntries() {
    return usefulEntries.size();
  }

  /** Whether the shortage could end if each gap got this much beyond the candidates. */
  boolean canEndWith(long furtherBytes) {
    return gaps.stream()
            .filter(open -> open.leftBytes() <= furtherBytes)
            .map(open -> open.gap.server())
            .distinct()
            .count()
        >= servers;
  }

  /** The entries to evict. If the candidates are too few, they go where least is left to do. */
  List<Long> plan() {
    Map<OpenGap, Long> wanted = new HashMap<>();
    Set<ServerId> chosen = new HashSet<>();
    gaps.stream()
        .filter(open -> open.offeredBytes > 0)
        .sorted(Comparator.comparingLong(OpenGap::leftBytes))
        .forEachOrdered(open -> {
          if (chosen.size() < servers && chosen.add(open.gap.server())) {
            wanted.put(open, open.lackingBytes + extraBytes);
          }
        });
    Set<Long> deletions = new LinkedHashSet<>();
    for (Candidate candidate : useful) {
      boolean needed = false;
      for (Map.Entry<OpenGap, Long> left : wanted.entrySet()) {
        long freed = left.getKey().gap.shareOf(candidate.bytes());
        needed |= freed > 0 && (left.getValue() > 0 || deletions.size() < minEntries);
        left.setValue(left.getValue() - freed);
      }
      if (needed) {
        deletions.addAll(candidate.deletions());
      }
    }
    return List.copyOf(deletions);
  }
}
