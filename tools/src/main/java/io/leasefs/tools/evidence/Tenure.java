package io.leasefs.tools.evidence;

import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One server's time as the primary of one chunk version, from its own and the master's events.
 *
 * @param holder the server
 * @param version the chunk version
 * @param grantedNanos when the master recorded the grant
 * @param holderEndNanos the last instant at which the holder considered itself primary: the expiry
 *     of its newest renewal, or the earlier time at which it recorded that it stopped
 * @param held whether the holder recorded the grant, which may have been lost
 */
public record Tenure(
    ServerId holder, long version, long grantedNanos, long holderEndNanos, boolean held) {

  /** All tenures of a chunk, in the order of their versions. */
  public static List<Tenure> of(String chunk, List<ClusterEvent> events) {
    Map<Long, ClusterEvent> grants = new TreeMap<>();
    for (ClusterEvent event : events) {
      if (event.kind() == EventKind.LEASE_GRANTED && isOf(event, chunk)) {
        grants.putIfAbsent(event.version(), event);
      }
    }
    List<Tenure> tenures = new ArrayList<>();
    grants.forEach((version, grant) -> tenures.add(tenure(chunk, version, grant, events)));
    return tenures;
  }

  private static Tenure tenure(
      String chunk, long version, ClusterEvent grant, List<ClusterEvent> events) {
    ServerId holder = grant.subject().orElseThrow();
    long holderEnd = grant.monotonicNanos();
    long stopped = Long.MAX_VALUE;
    boolean held = false;
    for (ClusterEvent event : events) {
      boolean thisLease = isOf(event, chunk) && event.version() == version;
      boolean ofHolder = event.recorder().equals(holder);
      switch (event.kind()) {
        case HOLDER_GRANTED -> {
          if (thisLease && ofHolder) {
            held = true;
            holderEnd = Math.max(holderEnd, endOf(event));
          }
        }
        case HOLDER_RENEWED -> {
          // A renewal covers the whole session, so it applies while this lease is held.
          if (ofHolder && held && stopped == Long.MAX_VALUE) {
            holderEnd = Math.max(holderEnd, endOf(event));
          }
        }
        case HOLDER_ENDED -> {
          if (thisLease && ofHolder) {
            stopped = Math.min(stopped, event.monotonicNanos());
          }
        }
        default -> {}
      }
    }
    return new Tenure(holder, version, grant.monotonicNanos(), Math.min(holderEnd, stopped), held);
  }

  static boolean isOf(ClusterEvent event, String chunk) {
    return event.chunk().filter(c -> c.toString().equals(chunk)).isPresent();
  }

  private static long endOf(ClusterEvent event) {
    return event.monotonicNanos() + Long.parseLong(event.fields().getOrDefault("leftNanos", "0"));
  }
}
