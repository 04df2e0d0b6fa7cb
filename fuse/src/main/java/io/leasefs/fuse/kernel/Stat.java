package io.leasefs.fuse.kernel;

import java.time.Duration;
import java.time.Instant;

/**
 * The attributes of an inode.
 *
 * @param inode the number by which the kernel names it in requests and file handles
 * @param shownInode the number that programs see
 * @param mode the file type and the permission bits
 * @param device the number of a device file; otherwise 0
 * @param dataBytes the bytes that are in no hole
 * @param valid how long the kernel may cache these attributes
 * @param nameValid how long it may cache the name by which it has asked
 */
public record Stat(
    long inode,
    long shownInode,
    int mode,
    int links,
    int uid,
    int gid,
    long device,
    long lengthBytes,
    long dataBytes,
    Instant accessed,
    Instant modified,
    long changedMillis,
    Duration valid,
    Duration nameValid) {
  public static final int TYPE_MASK = 0170000;
  public static final int DIRECTORY = 0040000;
  public static final int REGULAR = 0100000;
  public static final int SYMLINK = 0120000;
  public static final int PERMISSION_MASK = 07777;

  /** The same attributes, which the kernel may not cache. */
  Stat uncached() {
    return cachedFor(Duration.ZERO, Duration.ZERO);
  }

  public Stat withNameValid(Duration name) {
    return cachedFor(valid, name);
  }

  private Stat cachedFor(Duration attributes, Duration name) {
    return new Stat(
        inode,
        shownInode,
        mode,
        links,
        uid,
        gid,
        device,
        lengthBytes,
        dataBytes,
        accessed,
        modified,
        changedMillis,
        attributes,
        name);
  }
}
