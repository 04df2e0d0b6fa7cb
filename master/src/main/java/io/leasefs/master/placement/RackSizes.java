package io.leasefs.master.placement;

import com.google.common.collect.ImmutableMultiset;
import com.google.common.collect.Multiset;
import java.util.List;

/**
 * Weighs racks by their number of servers, to decide how many replicas of a chunk each should hold.
 * Placement, the removal of excess replicas and rebalancing all follow this rule. Pure.
 */
public final class RackSizes {
  /** Spreads replicas over as many racks as possible, which is also what stripes need. */
  public static final RackSizes EQUAL = new RackSizes(List.of());

  private final Multiset<String> servers;
  private final boolean weighted;

  /** Takes the rack of each server. */
  public RackSizes(List<String> racks) {
    servers = ImmutableMultiset.copyOf(racks);
    weighted =
        servers.elementSet().size() > 2
            && servers.entrySet().stream().map(Multiset.Entry::getCount).distinct().count() > 1;
  }

  public int servers() {
    return servers.size();
  }

  /** Whether size makes a difference. It makes none with two racks, as every chunk needs both. */
  public boolean isWeighted() {
    return weighted;
  }

  /**
   * Ranks a rack that has {@code held} replicas of a chunk; lower is better. All replicas within
   * the rack's share count as one.
   */
  public int crowding(String rack, int held, int replication) {
    return held == 0 ? 0 : 1 + Math.max(0, held - share(rack, replication));
  }

  /** The rack's part of a chunk's replicas, rounded up. One is always left for another rack. */
  int share(String rack, int replication) {
    if (!weighted || replication <= 2) {
      return 1;
    }
    return Math.clamp(
        Math.ceilDiv(replication * servers.count(rack), servers.size()), 1, replication - 1);
  }
}
