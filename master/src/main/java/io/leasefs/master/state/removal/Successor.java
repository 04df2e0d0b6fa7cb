package io.leasefs.master.state.removal;

import io.leasefs.master.state.inode.Inode;

/**
 * What takes the place of a removed entry. In a versioned bucket, a key that gets no new file gets
 * a delete marker.
 */
public enum Successor {
  REGULAR_FILE,
  /** Nothing, a directory or a symbolic link. */
  NO_FILE;

  public static Successor of(Inode entry) {
    return entry.isRegularFile() ? REGULAR_FILE : NO_FILE;
  }
}
