package io.leasefs.master.state.snapshot.history;

import io.leasefs.master.state.inode.Inode;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One state of a file or directory under one name, which consecutive snapshots share. The snapshot
 * that was taken at ordinal {@code n} contains it if {@code from <= n < to}.
 */
public sealed class InodeVersion {
  /** The end of a version that no newer one has replaced. */
  static final long OPEN = Long.MAX_VALUE;

  /** An ordinal that exactly the open versions contain. */
  static final long LATEST = OPEN - 1;

  /** The parent of the directory of which the snapshots are taken. */
  static final long NO_PARENT = -1;

  private static final int CHUNKS_PER_WORK = 8;

  public final SnapshotHistory history;

  /** Holds the attributes and refers to the chunks. It has neither a parent nor children. */
  final Inode copy;

  /** The id of the live inode. */
  final long origin;

  /** The origin of its directory, so that a new version of that directory keeps its entries. */
  final long parent;

  final byte[] name;
  final long from;
  public long to = OPEN;

  /** Its position in the history's table, from which its id in each snapshot follows. */
  int slot;

  /** All names of a file that has several. They have one copy, and begin and end together. */
  @Nullable List<InodeVersion> links;

  InodeVersion(
      SnapshotHistory history, Inode copy, long origin, long parent, byte[] name, long from) {
    this.history = history;
    this.copy = copy;
    this.origin = origin;
    this.parent = parent;
    this.name = name;
    this.from = from;
  }

  /** The first name stands for the file wherever its names do not matter. */
  public List<InodeVersion> names() {
    return links == null ? List.of(this) : links;
  }

  /** The work of adding up the chunks that it owns, when it ends and when it is removed. */
  int recountWork() {
    return copy instanceof Inode.File file ? file.chunks.size() / CHUNKS_PER_WORK : 0;
  }

  boolean isOpen() {
    return to == OPEN;
  }

  boolean isIn(long ordinal) {
    return from <= ordinal && ordinal < to;
  }

  /** Orders versions by directory, and then as a listing does. */
  int compareTo(long otherParent, byte[] otherName) {
    return parent != otherParent
        ? Long.compare(parent, otherParent)
        : Arrays.compareUnsigned(name, otherName);
  }

  /** A directory gets a new version whenever anything below it does. */
  static final class OfDirectory extends InodeVersion {
    int entries;
    int subdirectories;

    OfDirectory(
        SnapshotHistory history, Inode copy, long origin, long parent, byte[] name, long from) {
      super(history, copy, origin, parent, name, from);
    }
  }
}
