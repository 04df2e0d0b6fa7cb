package io.leasefs.master.placement;

import io.leasefs.common.api.Heartbeat.DiskReport;
import org.jspecify.annotations.Nullable;

/**
 * The space that a disk must have to take a replica.
 *
 * @param freeBytes the least free space
 * @param reserve null if none has to be left
 * @param spareBytes the least free space beyond the reserve
 */
public record SpaceNeed(long freeBytes, @Nullable SpaceReserve reserve, long spareBytes) {
  public static final SpaceNeed NONE = free(0);

  private static final int SIGNIFICANT_BITS = 4;

  /** The replica fits on the disk. */
  public static SpaceNeed free(long bytes) {
    return new SpaceNeed(bytes, null, 0);
  }

  /** The replica fits on the disk, and the reserve is untouched so far. */
  public static SpaceNeed outside(SpaceReserve reserve, long bytes) {
    // Every reserve implies this much, so all smaller replicas have the same need.
    return new SpaceNeed(Math.max(bytes, reserve.bytes(0, 0)), reserve, 0);
  }

  /** The reserve is still untouched after these bytes are added. */
  public static SpaceNeed leaving(SpaceReserve reserve, long bytes) {
    return new SpaceNeed(0, reserve, bytes);
  }

  public boolean isMetBy(Candidate candidate) {
    return candidate.freeBytes() >= freeBytes
        && (reserve == null || reserve.room(candidate) >= spareBytes);
  }

  /** The bytes that a disk must free to meet this need, on a server with this load. */
  public long lackingBytes(DiskReport disk, double load) {
    // A disk that is full takes no replica of any size.
    SpaceReserve kept = reserve == null ? SpaceReserve.REPAIR : reserve;
    return Math.max(freeBytes, kept.bytes(disk.totalBytes(), load) + spareBytes) - disk.freeBytes();
  }

  /** A need that is at most an eighth smaller, and that similar needs have in common. */
  SpaceNeed roundedDown() {
    return new SpaceNeed(roundDown(freeBytes), reserve, roundDown(spareBytes));
  }

  private static long roundDown(long bytes) {
    int dropped = Math.max(0, Long.SIZE - Long.numberOfLeadingZeros(bytes) - SIGNIFICANT_BITS);
    return (bytes >> dropped) << dropped;
  }
}
