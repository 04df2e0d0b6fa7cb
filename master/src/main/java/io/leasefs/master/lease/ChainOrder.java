package io.leasefs.master.lease;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation.Participant;
import java.util.ArrayList;
import java.util.List;

/**
 * Orders a version's members into a chain. Recovery tests only the connections from its source, so
 * without this the next version could repeat a chain that has just failed.
 */
public final class ChainOrder {
  /** What is known about the connections between a chunk's replicas. */
  @FunctionalInterface
  public interface Links {
    boolean hasFailed(ServerId from, ServerId to);
  }

  private ChainOrder() {}

  /**
   * A chain from this primary that uses no failed link. It keeps the given order where it can, and
   * omits the members for which it finds no position.
   */
  static List<Participant> from(Participant primary, List<Participant> members, Links links) {
    List<Participant> chain = new ArrayList<>(List.of(primary));
    int before;
    do {
      before = chain.size();
      for (Participant member : members) {
        if (!chain.contains(member)) {
          insert(member, chain, links);
        }
      }
    } while (chain.size() > before);
    return chain;
  }

  private static void insert(Participant member, List<Participant> chain, Links links) {
    for (int at = chain.size(); at > 0; at--) {
      if (works(chain.get(at - 1), member, links)
          && (at == chain.size() || works(member, chain.get(at), links))) {
        chain.add(at, member);
        return;
      }
    }
  }

  private static boolean works(Participant from, Participant to, Links links) {
    return !links.hasFailed(from.member().server(), to.member().server());
  }
}
