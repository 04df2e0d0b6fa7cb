package io.leasefs.fuse.kernel;

import io.leasefs.common.model.LockRange;

/**
 * A request to lock or unlock a range of a file.
 *
 * @param range says what its owner holds afterwards. The owner identifies a process or an open file
 *     in this kernel. The last offset is {@code Long.MAX_VALUE} for the rest of the file.
 */
public record FileLock(Family family, LockRange range) {
  /** The system call. Locks of different families never conflict. */
  public enum Family {
    FCNTL,
    FLOCK
  }

  public static FileLock ofWholeFile(Family family, long owner, LockRange.Mode mode) {
    return new FileLock(family, new LockRange(owner, 0, mode, 0, Long.MAX_VALUE));
  }

  public boolean unlocks() {
    return range.mode() == LockRange.Mode.UNLOCKED;
  }
}
