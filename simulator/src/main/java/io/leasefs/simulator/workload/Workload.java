package io.leasefs.simulator.workload;

import io.leasefs.simulator.runtime.SplitMixRandom;
import java.util.EnumSet;
import java.util.Random;
import java.util.Set;

/** What a run may do besides appending and reading records. A seed draws each independently. */
public enum Workload {
  SMALL_FILES(4),
  LOCKS(4),
  /** Overwrites and truncates. */
  EDITS(4),
  CACHE_LEASES(4),
  EXCLUSIVE_WRITERS(4),
  REBALANCE(4),
  /** Clients take a file from each other with growing fencing tokens. */
  FENCING(3),
  /** Files are deleted while others write to them. */
  DELETIONS(2),
  /** Mutations of all kinds are sent without the client library. */
  RAW_FRAMES(4),
  /** Reads, answers and lease lists arrive late. */
  LATE_MESSAGES(3),
  CONCAT(4),
  QUOTAS(4),
  /** A backup from the middle of the run is restored at its end. */
  RESTORE(4),
  /** Snapshots and clones of all files, and writes to files that share chunks. */
  SNAPSHOTS(3),
  /** Extended attributes, symbolic links and conditional puts. */
  ATTRIBUTES(4),
  /** Shared and range locks. They run in the seeds that draw {@link #LOCKS}. */
  RANGE_LOCKS(1),
  /** Buffered writes through the open files of the mount and NIO. */
  OPEN_FILES(4),
  /** Mounts that work under delegations, in both modes. */
  DELEGATIONS(4),
  /** Hard links and exchanges, with and without delegations. */
  LINKS(4),
  /** Erasure coding of all workloads' files, if there are four servers or more. */
  ERASURE(3),
  /** Streams that cross chunk boundaries while another client interferes. */
  STREAMS(4),
  /** Links and disks have moderate rates, which differ between hosts. */
  LIMITED_RATES(4),
  /** More load than slow links and disks can carry. It replaces all faults and other workloads. */
  OVERLOAD(12),
  /** The cluster starts at the previous feature level, and an operator finalizes the upgrade. */
  UPGRADE(3),
  /** Servers share two or three racks. Whole racks fail, and servers stop cleanly. */
  RACKS(2),
  /** An operator puts chunkservers into maintenance. */
  MAINTENANCE(4),
  /** If the seed draws {@link #DELEGATIONS}, other clients try to cache what is delegated. */
  CACHING_READERS(2),
  /** A directory is mirrored to or from a second cluster, and an operator changes the roles. */
  MIRROR(4),
  /** Clients miss the answers to their writes, while chunks are sealed and sessions expire. */
  LOST_ANSWERS(5),
  /** Versions in the trash are restored, copied and purged. */
  VERSIONS(3),
  /** ACLs, modes and umasks, with and without delegations. */
  ACLS(4),
  /** The file defaults of directories, with and without delegations. */
  FILE_DEFAULTS(4),
  /** An operator evicts clients that are frozen or cut off, while the leader changes. */
  EVICTION(4),
  /** Versioned buckets, and attempts to change their locked files. */
  BUCKETS(4),
  /**
   * All servers lose power under default settings. It replaces all faults and other workloads,
   * except {@link #OVERLOAD}.
   */
  BLACKOUT(20),
  /**
   * Disks are short of space. It replaces all faults and other workloads, except {@link #OVERLOAD}
   * and {@link #BLACKOUT}.
   */
  SHORTAGE(30),
  /** Files are changed in place, and keep their content. It runs with {@link #BUCKETS}. */
  CONTENTS(1),
  /** A client follows all changes, falls behind and restarts, while the masters keep few. */
  FOLLOWERS(4);

  private static final long STREAM = 0x776f726b6c6f6164L;

  private final int oneIn;

  Workload(int oneIn) {
    this.oneIn = oneIn;
  }

  /** The workloads of a seed. Adding a constant at the end does not change the earlier draws. */
  public static Set<Workload> draw(long seed) {
    // The streams of consecutive seeds overlap, so the seed is hashed first.
    Random random = new SplitMixRandom(new SplitMixRandom(seed ^ STREAM).nextLong());
    Set<Workload> drawn = EnumSet.noneOf(Workload.class);
    for (Workload workload : values()) {
      if (workload == MIRROR) {
        random.nextInt(1); // an unused draw, on which the workloads of known seeds depend
      }
      if (random.nextInt(workload.oneIn) == 0) {
        drawn.add(workload);
      }
    }
    if (!drawn.contains(LOCKS)) {
      drawn.remove(RANGE_LOCKS);
    }
    if (!drawn.contains(BUCKETS)) {
      drawn.remove(CONTENTS);
    }
    return drawn;
  }
}
