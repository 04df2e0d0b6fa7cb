package io.leasefs.master.placement;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import java.util.List;

/** Chooses servers for new replicas. Implementations are pure functions. */
public interface PlacementPolicy {
  /**
   * A server that can take a replica, and the disk that it would use.
   *
   * @param recentCreations replicas placed there recently, weighted by age, which predicts write
   *     load
   * @param leases the number of chunks for which it is primary
   * @param load the server's replica bytes divided by its capacity
   */
  record Candidate(
      ServerId server,
      String rack,
      DiskId disk,
      long freeBytes,
      long totalBytes,
      int recentCreations,
      int leases,
      double load) {
    /** Outweighs the differences between servers that take turns, but not a much fuller disk. */
    private static final int BUSY_CREATIONS = 8;

    /** Returns this candidate as one that the same writer is already sending to. */
    public Candidate busy() {
      return new Candidate(
          server,
          rack,
          disk,
          freeBytes,
          totalBytes,
          recentCreations + BUSY_CREATIONS,
          leases,
          load);
    }
  }

  /**
   * Chooses up to {@code count} candidates, best first. For a new chunk, the first is the primary.
   *
   * @param taken the racks of the existing replicas
   * @param bytesNeeded the space that a replica needs
   * @param salt breaks ties
   */
  List<Candidate> choose(
      List<Candidate> candidates, List<String> taken, int count, long bytesNeeded, long salt);
}
