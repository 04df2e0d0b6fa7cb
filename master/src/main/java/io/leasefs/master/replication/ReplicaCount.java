package io.leasefs.master.replication;

/**
 * The replicas of one chunk, by condition.
 *
 * @param requested the file's replication factor
 * @param goal the replication factor, or less if the cluster has too few servers
 * @param repairable those of the damaged replicas that still serve their intact blocks
 * @param stale replicas that are neither members nor learners
 * @param reconstructible whether the chunk can be computed from its stripe
 */
public record ReplicaCount(
    int requested,
    int goal,
    int good,
    int damaged,
    int repairable,
    int stale,
    boolean reconstructible) {
  public boolean limitedByServers() {
    return goal < requested;
  }

  public boolean readable() {
    return good + repairable > 0 || reconstructible;
  }
}
