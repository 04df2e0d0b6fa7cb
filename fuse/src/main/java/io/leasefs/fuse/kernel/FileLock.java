package io.leasefs.fuse.kernel;

/**
 * A request to lock or unlock a range of a file.
 *
 * @param owner identifies a process or an open file in this kernel
 * @param last the offset of the last byte; {@code Long.MAX_VALUE} for the rest of the file
 */
public record FileLock(Family family, long owner, Type type, long first, long last, int pid) {
  /** The system call. Locks of different families never conflict. */
  public enum Family {
    FCNTL,
    FLOCK
  }

  /** What the owner holds afterwards. */
  public enum Type {
    SHARED,
    EXCLUSIVE,
    UNLOCKED
  }
}
