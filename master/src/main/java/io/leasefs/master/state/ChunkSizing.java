package io.leasefs.master.state;

import io.leasefs.common.model.ChunkSpec;

/**
 * Decides how much of a quota's room an open chunk may reserve. It leaves at least half to other
 * writers, unless one write needs more. Logged operations depend on these rules.
 */
final class ChunkSizing {
  /** A writer that has not shown that it needs more gets this fraction of the room. */
  private static final int SHARES = 64;

  /** How many times larger a chunk may be than its predecessor. */
  private static final int GROWTH = 4;

  private ChunkSizing() {}

  /** Whether this much may be reserved for a writer that has not asked for it. */
  static boolean mayReserve(long bytes, long roomBytes) {
    return bytes <= roomBytes / 2;
  }

  /**
   * The capacity of a new chunk. It follows the length of the previous one, so a fast writer soon
   * gets whole chunks, and a slow one whose chunk was sealed to make room reserves less.
   *
   * @param previousBytes the length of the file's last chunk; negative if it has none
   */
  static long capacity(long chunkBytes, long neededBytes, long previousBytes, long roomBytes) {
    if (previousBytes < 0 && mayReserve(chunkBytes, roomBytes)) {
      return chunkBytes;
    }
    long least = Math.min(ChunkSpec.MIN_CAPACITY, roomBytes / SHARES);
    long wanted = Math.min(chunkBytes, Math.max(least, GROWTH * previousBytes));
    return Math.max(neededBytes, Math.min(wanted, roomBytes / 2));
  }
}
