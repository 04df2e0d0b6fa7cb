package io.leasefs.common.api;

import io.leasefs.common.api.Heartbeat.DiskReport;
import java.util.List;

/**
 * A summary of disks. The figures on scrubbing omit failed disks and those without details.
 *
 * @param oldestScrubSeconds the longest time since a disk completed its last scrub
 */
public record DiskTotals(
    int total, int failed, int unresponsive, int neverScrubbed, long oldestScrubSeconds) {
  public static final DiskTotals NONE = new DiskTotals(0, 0, 0, 0, 0);

  public static DiskTotals of(List<DiskReport> disks) {
    int failed = 0;
    int unresponsive = 0;
    int neverScrubbed = 0;
    long oldest = 0;
    for (DiskReport disk : disks) {
      DiskDetails details = disk.details();
      if (disk.failed()) {
        failed++;
      } else if (!details.equals(DiskDetails.UNKNOWN)) {
        unresponsive += details.unresponsive() ? 1 : 0;
        if (details.scrubbed()) {
          oldest = Math.max(oldest, details.scrubAgeSeconds());
        } else {
          neverScrubbed++;
        }
      }
    }
    return new DiskTotals(disks.size(), failed, unresponsive, neverScrubbed, oldest);
  }
}
