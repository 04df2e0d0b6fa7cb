package io.leasefs.master.state.snapshot.history;

import com.google.common.collect.AbstractIterator;
import io.leasefs.master.state.inode.Children;
import io.leasefs.master.state.inode.Inode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Presents the versions of one snapshot as a tree of inodes.
 *
 * <p>Only the root is in the {@code InodeTable}. The other inodes are made anew for each lookup, so
 * compare them by id. The snapshot has two ids for each slot of its history: one for the file or
 * directory, and one for a hard link.
 */
public final class SnapshotView {
  final SnapshotHistory history;
  final Inode.Directory root;
  public final long ordinal;
  final long firstId;
  final int slotCount;

  /** The length of the chunks that count towards it. */
  long ownedBytes;

  /** Gives the root its entries. */
  SnapshotView(
      SnapshotHistory history, Inode.Directory root, long ordinal, long firstId, int slotCount) {
    this.history = history;
    this.root = root;
    this.ordinal = ordinal;
    this.firstId = firstId;
    this.slotCount = slotCount;
    showEntries(root, directory(history.directory));
  }

  static long idCount(int slotCount) {
    return 2L * slotCount;
  }

  long endId() {
    return firstId + idCount(slotCount);
  }

  SnapshotHistory.Owned owned() {
    return new SnapshotHistory.Owned(ownedBytes, root.usage.storedBytes());
  }

  /** The version with the root's id or one of this snapshot's range, if the snapshot has it. */
  @Nullable InodeVersion version(long id) {
    if (id == root.id) {
      return directory(history.directory);
    }
    int slot = (int) ((id - firstId) / 2);
    InodeVersion version = slot < history.slots.size() ? history.slots.get(slot) : null;
    return version != null && version.isIn(ordinal) ? version : null;
  }

  @Nullable Inode find(long id) {
    InodeVersion version = version(id);
    if (version == null) {
      return null;
    }
    Inode entry = entry(version);
    return entry.id == id ? entry : entry.named().id == id ? entry.named() : null;
  }

  /** The entry of a version that this snapshot contains, with its ancestors. */
  Inode entry(InodeVersion version) {
    Deque<InodeVersion> path = new ArrayDeque<>();
    for (InodeVersion at = version; at.origin != history.directory; at = directory(at.parent)) {
      path.addFirst(at);
    }
    Inode entry = root;
    for (InodeVersion below : path) {
      entry = entry((Inode.Directory) entry, below);
    }
    return entry;
  }

  private Inode entry(Inode.Directory parent, InodeVersion version) {
    Inode entry = version.copy.copy(idOf(version.names().getFirst()), version.copy.createdMillis);
    if (version instanceof InodeVersion.OfDirectory directory) {
      showEntries((Inode.Directory) entry, directory);
    } else if (version.links != null) {
      entry = new Inode.Link(idOf(version) + 1, version.name, (Inode.File) entry);
    }
    entry.parent = parent;
    return entry;
  }

  private long idOf(InodeVersion version) {
    return firstId + idCount(version.slot);
  }

  private InodeVersion.OfDirectory directory(long origin) {
    if (history.version(origin, ordinal) instanceof InodeVersion.OfDirectory directory) {
      return directory;
    }
    throw new IllegalStateException("snapshot " + root.id + " has no directory " + origin);
  }

  private void showEntries(Inode.Directory directory, InodeVersion.OfDirectory version) {
    directory.setEntries(
        new Entries(directory, version.origin, history.entries, version.entries),
        new Entries(directory, version.origin, history.subdirectories, version.subdirectories));
  }

  /** The entries or the subdirectories of one directory. They cannot be changed. */
  final class Entries extends Children {
    private final Inode.Directory directory;
    private final long origin;
    private final VersionIndex index;
    private final int count;

    private Entries(Inode.Directory directory, long origin, VersionIndex index, int count) {
      this.directory = directory;
      this.origin = origin;
      this.index = index;
      this.count = count;
    }

    @Override
    public int size() {
      return count;
    }

    @Override
    public @Nullable Inode get(byte[] name) {
      InodeVersion version = history.entry(origin, name, ordinal);
      return version == null ? null : entry(directory, version);
    }

    @Override
    public void add(Inode child) {
      throw new IllegalStateException("directory " + directory.id + " is in a snapshot");
    }

    @Override
    public List<Inode> above(byte[] after, int limit) {
      List<Inode> found = new ArrayList<>();
      for (Iterator<Inode> rest = walk(after, /* inclusive= */ false);
          found.size() < limit && rest.hasNext(); ) {
        found.add(rest.next());
      }
      return found;
    }

    @Override
    public Iterator<Inode> iterator() {
      return from(new byte[0]);
    }

    @Override
    public Iterator<Inode> from(byte[] name) {
      return walk(name, /* inclusive= */ true);
    }

    private Iterator<Inode> walk(byte[] start, boolean inclusive) {
      return new AbstractIterator<>() {
        private byte[] name = start;
        private int least = inclusive ? 0 : 1;

        @Override
        protected @Nullable Inode computeNext() {
          InodeVersion next =
              index.firstIn(
                  ordinal, one -> one.compareTo(origin, name) < least, one -> one.parent == origin);
          if (next == null) {
            return endOfData();
          }
          name = next.name;
          least = 1;
          return entry(directory, next);
        }
      };
    }
  }
}
