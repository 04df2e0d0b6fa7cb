package io.leasefs.master.gc;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The disk space that a request lacks at one moment. It ends when this many servers have closed one
 * of their gaps each.
 *
 * @param extraBytes what a gap should get beyond its size, if the trash has that much
 */
record Shortage(int servers, List<Gap> gaps, long extraBytes) {
  static final Shortage NONE = new Shortage(0, List.of(), 0);

  /** These disks of a server lack this many bytes together. */
  record Gap(ServerId server, Set<DiskId> disks, long bytes) {
    /** The part of these bytes that is on the gap's disks. */
    long shareOf(Map<ServerDisk, Long> bytesByDisk) {
      return disks.stream()
          .mapToLong(disk -> bytesByDisk.getOrDefault(new ServerDisk(server, disk), 0L))
          .sum();
    }
  }

  boolean isOver() {
    return servers <= 0;
  }

  /** The least that any disk has to free. */
  long smallestGapBytes() {
    return gaps.stream().mapToLong(Gap::bytes).min().orElse(0);
  }
}
