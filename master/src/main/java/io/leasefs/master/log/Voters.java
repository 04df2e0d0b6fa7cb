package io.leasefs.master.log;

import io.leasefs.common.model.ServerId;
import java.util.Set;
import java.util.TreeSet;

/**
 * A Raft configuration.
 *
 * @param previous the old members during a membership change; otherwise empty
 */
public record Voters(Set<ServerId> current, Set<ServerId> previous) {
  public Set<ServerId> all() {
    Set<ServerId> all = new TreeSet<>(current);
    all.addAll(previous);
    return all;
  }

  /** Whether these masters include a majority of the current members and of any previous ones. */
  public boolean isQuorum(Set<ServerId> masters) {
    return isMajority(masters, current) && (previous.isEmpty() || isMajority(masters, previous));
  }

  private static boolean isMajority(Set<ServerId> masters, Set<ServerId> members) {
    int count = 0;
    for (ServerId member : members) {
      if (masters.contains(member)) {
        count++;
      }
    }
    return count > members.size() / 2;
  }
}
