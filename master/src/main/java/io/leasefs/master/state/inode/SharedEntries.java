package io.leasefs.master.state.inode;

import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * What the tree must know about, and report to, the snapshots that share their entries. Such a
 * snapshot stores one copy of each file, and makes the inodes that show it on demand.
 */
public interface SharedEntries {
  void entered(Inode.Directory parent, Inode child);

  void left(Inode.Directory parent, Inode child);

  /** Counts a change of the chunks that a file owns. Returns false unless it is a stored copy. */
  boolean countOwned(Inode file, long lengthBytes, long storedBytes);

  /** The length of the chunks that count towards the snapshot that contains this inode, if any. */
  OptionalLong ownedBytes(Inode inode);

  boolean isStoredCopy(Inode inode);

  /** Whether the inode is in one of these snapshots, or is the root of one. */
  boolean contains(Inode inode);

  /** The stored copy of a file in a snapshot, or else the file itself. */
  Inode.File stored(Inode.File file);

  /**
   * The names of a stored copy in all snapshots, newest first, or those of a file with hard links
   * in its snapshot. Null for any other inode without a parent. They are made as they are read.
   */
  @Nullable List<Inode> names(Inode inode);
}
