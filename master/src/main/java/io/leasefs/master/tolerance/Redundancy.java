package io.leasefs.master.tolerance;

import io.leasefs.common.model.ServerId;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/** Computes how many failure domains, such as servers or racks, data can lose. Pure. */
final class Redundancy {
  private Redundancy() {}

  static int ofReplicas(List<ServerId> holders, Function<ServerId, String> domain) {
    Set<String> domains = new HashSet<>();
    holders.forEach(holder -> domains.add(domain.apply(holder)));
    return Math.max(0, domains.size() - 1);
  }

  /**
   * Counts one replica of each member, so the result may be too low while a member has several.
   *
   * @param members the holders of each member
   * @param needed how many members determine the data
   */
  static int ofStripe(List<List<ServerId>> members, int needed, Function<ServerId, String> domain) {
    Map<String, Integer> shares = new TreeMap<>();
    for (List<ServerId> holders :
        members.stream().sorted(Comparator.comparingInt(List::size)).toList()) {
      holders.stream()
          .map(domain)
          .min(Comparator.comparingInt(name -> shares.getOrDefault(name, 0)))
          .ifPresent(name -> shares.merge(name, 1, Integer::sum));
    }
    long left = members.stream().filter(holders -> !holders.isEmpty()).count();
    int losses = 0;
    for (int share : shares.values().stream().sorted(Comparator.reverseOrder()).toList()) {
      left -= share;
      if (left < needed) {
        break;
      }
      losses++;
    }
    return losses;
  }
}
