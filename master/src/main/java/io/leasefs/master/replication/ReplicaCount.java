package io.leasefs.master.replication;

/**
 * The replicas of one chunk, by condition.
 *
 * @param repairable those of the damaged replicas that still serve their intact blocks
 * @param stale replicas that are neither members nor learners
 */
public record ReplicaCount(int goal, int good, int damaged, int repairable, int stale) {
  public boolean readable() {
    return good + repairable > 0;
  }
}
