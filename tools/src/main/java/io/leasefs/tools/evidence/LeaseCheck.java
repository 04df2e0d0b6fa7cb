package io.leasefs.tools.evidence;

import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import java.util.List;

/**
 * Checks from the servers' own events whether a chunk ever had two primaries.
 *
 * @param tenures the number of tenures
 * @param earlyGrants grants to another server before the previous holder's lease ended
 * @param overlapNanos the longest such overlap
 * @param closestNanos the shortest time from the end of a holder's lease to the next grant to
 *     another server, or {@link Long#MAX_VALUE} if there was none
 */
public record LeaseCheck(long tenures, long earlyGrants, long overlapNanos, long closestNanos) {
  public static LeaseCheck of(List<Tenure> tenures) {
    long earlyGrants = 0;
    long overlap = 0;
    long closest = Long.MAX_VALUE;
    Tenure lastHeld = null;
    for (Tenure after : tenures) {
      // A grant that never arrived has only a master's record, which a frozen master makes late.
      Tenure before = lastHeld;
      lastHeld = after.held() ? after : lastHeld;
      if (before == null || before.holder().equals(after.holder())) {
        continue;
      }
      long distance = after.grantedNanos() - before.holderEndNanos();
      closest = Math.min(closest, distance);
      if (distance < 0) {
        earlyGrants++;
        overlap = Math.max(overlap, -distance);
      }
    }
    return new LeaseCheck(tenures.size(), earlyGrants, overlap, closest);
  }

  /**
   * Returns the longest time from a primary's first acknowledgement to a later one by an earlier
   * primary. The clients' answers cannot show this, because a new primary answers a retried record
   * with the version in which the old one ordered it.
   */
  public static long crossedAcknowledgements(String chunk, List<ClusterEvent> events) {
    List<ClusterEvent> lasts = ofKind(EventKind.HOLDER_LAST_ACKNOWLEDGEMENT, chunk, events);
    List<ClusterEvent> firsts = ofKind(EventKind.HOLDER_FIRST_ACKNOWLEDGEMENT, chunk, events);
    long longest = 0;
    for (ClusterEvent last : lasts) {
      for (ClusterEvent first : firsts) {
        if (last.version() < first.version() && !last.recorder().equals(first.recorder())) {
          longest = Math.max(longest, at(last) - at(first));
        }
      }
    }
    return longest;
  }

  private static List<ClusterEvent> ofKind(
      EventKind kind, String chunk, List<ClusterEvent> events) {
    return events.stream()
        .filter(event -> event.kind() == kind && Tenure.isOf(event, chunk))
        .toList();
  }

  private static long at(ClusterEvent event) {
    return event.monotonicNanos() - Long.parseLong(event.fields().getOrDefault("agoNanos", "0"));
  }
}
