package io.leasefs.master.placement;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Says which spreads over racks the cluster's servers allow. Pure. */
public final class RackTopology {
  /** So many replicas or members on different servers, with a limit for each rack. */
  private record Spread(int width, int perRack) {}

  /** Bounded by the number of erasure schemes. */
  private final Map<Spread, Boolean> answers = new HashMap<>();

  private Multiset<String> servers = HashMultiset.create();

  /** Takes the rack of each server. Returns whether a spread that was refused is possible now. */
  public boolean update(List<String> racks) {
    servers = HashMultiset.create(racks);
    boolean gained =
        answers.entrySet().stream().anyMatch(one -> !one.getValue() && fits(one.getKey()));
    answers.replaceAll((spread, _) -> fits(spread));
    return gained;
  }

  public boolean allows(int width, int perRack) {
    return answers.computeIfAbsent(new Spread(width, perRack), this::fits);
  }

  private boolean fits(Spread spread) {
    return servers.entrySet().stream()
            .mapToInt(rack -> Math.min(rack.getCount(), spread.perRack()))
            .sum()
        >= spread.width();
  }
}
