package io.leasefs.master.state.inode;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.chunk.ChunkTable;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Links inodes to directories and keeps each directory's subtree totals current. */
public final class InodeTree {
  /** Learns of each name that comes or goes, while the entry is in its directory. */
  public interface NameListener {
    void arrived(Inode entry, long wallMillis);

    void leaving(Inode entry, long wallMillis);
  }

  public final RetainedTable retained = new RetainedTable();
  public final LinkTable links;
  public final UnlistedEntries unlisted = new UnlistedEntries();
  public final FileIndexTable indexes;
  public final InodeTable inodes;
  private final ChunkTable chunks;
  private final SharedEntries shared;
  private @Nullable NameListener names;

  public InodeTree(InodeTable inodes, ChunkTable chunks, SharedEntries shared) {
    this.shared = shared;
    this.links = new LinkTable(shared);
    this.inodes = inodes;
    this.chunks = chunks;
    this.indexes = new FileIndexTable(chunks);
    chunks.onUsageChange((chunk, position, change) -> {
      indexes.usageChanged(chunk, position, change);
      fileChanged(position.file(), change);
    });
    chunks.onReservationChange(this::reservationChanged);
  }

  public void reportNamesTo(NameListener listener) {
    names = listener;
  }

  public FileIndex index(Inode.File file) {
    return indexes.of(shared.stored(file));
  }

  public long offset(Inode.File file, int index) {
    return index == 0 ? 0 : index(file).offset(index);
  }

  /** Replaces a file's list of chunks, after the chunk table has been changed to match. */
  public void setChunks(Inode.File file, ChunkList list) {
    inodes.edit(file).chunks = list;
    indexes.listChanged(file);
  }

  /** Adds the references of a file that has just been given the chunks of another. */
  public void shareChunks(Inode.File file) {
    indexes.beginCounting(file);
    for (int i = 0; i < file.chunks.size(); i++) {
      chunks.share(file.chunks.get(i), file.position(i));
    }
  }

  /**
   * Like {@link #setChunks}, if holes or detached chunks have entered or left a range of indexes
   * without a report from the chunk table. The directories' totals then change only once.
   */
  public void setChunksAndRecount(Inode.File file, ChunkList list, int from, int to) {
    Usage before = usage(file);
    inodes.edit(file).chunks = list;
    indexes.recount(file, from, to);
    fileChanged(new FileId(file.id), ChunkTable.sum(usage(file), before, -1));
  }

  /** Gives an entry its name. Unlike {@link #link}, this is a change that users see. */
  public void attach(Inode.Directory parent, Inode child, long wallMillis) {
    link(parent, child);
    Objects.requireNonNull(names).arrived(child, wallMillis);
    inodes.edit(parent).setModified(wallMillis);
  }

  /** Returns the former parent. */
  public Inode.Directory detach(Inode child, long wallMillis) {
    Objects.requireNonNull(names).leaving(child, wallMillis);
    Inode.Directory parent = unlink(child);
    if (child instanceof Inode.Link link) {
      inodes.edit(link.file).changedMillis = wallMillis;
    }
    inodes.edit(parent).setModified(wallMillis);
    return parent;
  }

  public void link(Inode.Directory parent, Inode child) {
    parent.add(child);
    inodes.edit(child).parent = parent;
    unlisted.linked(child);
    shared.entered(parent, child);
    Usage usage = usage(child);
    addToAncestors(child, usage, 1);
    retained.resized(child, usage.lengthBytes(), 0);
    reserveInAncestors(child, reservedBytes(child));
    retained.moved(child, 1);
    int below = child instanceof Inode.Directory directory ? directory.pathBytesBelow : 0;
    for (Inode at = child; at.parent != null; at = at.parent) {
      below = Math.min(FilePath.MAX_PATH_BYTES, below + 1 + at.name.length);
      if (below <= at.parent.pathBytesBelow) {
        break;
      }
      inodes.editTotals(at.parent).pathBytesBelow = below;
    }
  }

  /** Returns the former parent. */
  public Inode.Directory unlink(Inode child) {
    Inode.Directory parent = Objects.requireNonNull(child.parent);
    Usage usage = usage(child);
    addToAncestors(child, usage, -1);
    retained.resized(child, -usage.lengthBytes(), 0);
    reserveInAncestors(child, -reservedBytes(child));
    retained.moved(child, -1);
    parent.remove(child);
    inodes.edit(child).parent = null;
    unlisted.unlinked(child);
    shared.left(parent, child);
    return parent;
  }

  /** Exchanges the entries of a directory with those of one that has no parent. */
  public void exchangeEntries(Inode.Directory directory, Inode.Directory detached) {
    Inode.Directory parent = directory.parent == null ? null : unlink(directory);
    directory.subdirectories().forEach(child -> retained.moved(child, -1));
    inodes.edit(directory).exchangeEntries(inodes.edit(detached));
    directory.children.forEach(child -> inodes.edit(child).parent = directory);
    detached.children.forEach(child -> inodes.edit(child).parent = detached);
    directory.children.forEach(child -> shared.entered(directory, child));
    detached.children.forEach(child -> shared.left(directory, child));
    detached.subdirectories().forEach(child -> retained.moved(child, 1));
    if (parent != null) {
      link(parent, directory);
    }
  }

  /** Returns a new link, which has no parent yet, to a file that has a name. */
  public Inode.Link addName(Inode.File file, byte[] name, long ordinal) {
    if (!links.isLinked(file)) {
      Inode.Directory parent = unlink(file);
      link(parent, newLink(file, file.name, ordinal));
    }
    return newLink(file, name, ordinal);
  }

  private Inode.Link newLink(Inode.File file, byte[] name, long ordinal) {
    Inode.Link link = new Inode.Link(inodes.reserveIds(1, ordinal), name, file);
    inodes.add(link);
    links.add(link);
    return link;
  }

  /** Forgets a link that has no parent. The next name takes over the file's replicas. */
  public void forget(Inode.Link link) {
    boolean first = links.isFirst(link);
    links.remove(link);
    if (first && links.isLinked(link.file)) {
      Usage all = usage(link.file);
      addToAncestors(
          links.entries(link.file).getFirst(), ChunkTable.sum(all, withoutReplicas(all), -1), 1);
    }
  }

  public void setQuota(Inode.Directory directory, Quota quota) {
    inodes.edit(directory).quota = quota;
    inodes.indexQuota(directory);
    retained.checkLimit(directory);
  }

  public static Usage withoutReplicas(Usage usage) {
    return new Usage(usage.files(), usage.folders(), usage.lengthBytes(), 0, usage.chunks());
  }

  public Usage usage(Inode inode) {
    return switch (inode) {
      case Inode.Directory directory -> directory.usage;
      case Inode.Link link ->
          links.isFirst(link) ? usage(link.file) : withoutReplicas(usage(link.file));
      case Inode.File file -> index(file).usage();
    };
  }

  /** What a subtree counts against a quota. */
  public long quotaBytes(Inode inode) {
    return usage(inode).lengthBytes() + reservedBytes(inode);
  }

  /** The length of the chunks that a subtree owns. Skips the directories that own none. */
  public long ownedBytes(Inode top) {
    OptionalLong ofSnapshot = shared.ownedBytes(top);
    if (ofSnapshot.isPresent()) {
      return ofSnapshot.getAsLong();
    }
    long total = 0;
    Deque<Inode> todo = new ArrayDeque<>(List.of(top));
    while (!todo.isEmpty()) {
      switch (todo.removeLast()) {
        case Inode.Link link -> {
          if (links.isFirst(link)) {
            todo.add(link.file);
          }
        }
        case Inode.Directory directory -> {
          if (directory.usage.storedBytes() > 0) {
            directory.children.forEach(todo::add);
          }
        }
        case Inode.File file -> {
          for (int i = 0; i < file.chunks.size(); i++) {
            ChunkHandle chunk = file.chunks.get(i);
            if (chunks.isOwner(chunk, new ChunkReference(new FileId(file.id), i))) {
              total += chunks.usage(chunk).lengthBytes();
            }
          }
        }
      }
    }
    return total;
  }

  /** Only a file's last chunk can grow. */
  public long reservedBytes(Inode inode) {
    return switch (inode) {
      case Inode.Directory directory -> directory.reservedBytes;
      case Inode.Link link -> reservedBytes(link.file);
      case Inode.File file ->
          file.chunks.isEmpty() ? 0 : chunks.reservedBytes(file.chunks.getLast());
    };
  }

  /** Whether all paths below the directory stay legal if its own path has this many bytes. */
  public static boolean pathsFit(Inode.Directory top, int pathBytes) {
    return pathsFit(top, pathBytes, _ -> true);
  }

  /** As above, for only some entries. */
  public static boolean pathsFit(Inode.Directory top, int pathBytes, Predicate<Inode> included) {
    return firstTooLong(top, pathBytes, included) == null;
  }

  /** An entry for which {@link #pathsFit} fails, if there is one. */
  public static @Nullable Inode firstTooLong(
      Inode.Directory top, int pathBytes, Predicate<Inode> included) {
    record Below(Inode.Directory directory, int length) {}
    Deque<Below> todo = new ArrayDeque<>(List.of(new Below(top, pathBytes)));
    while (!todo.isEmpty()) {
      Below below = todo.removeLast();
      if (below.length + below.directory.pathBytesBelow <= FilePath.MAX_PATH_BYTES) {
        continue;
      }
      for (Inode child : below.directory.children) {
        if (!included.test(child)) {
          continue;
        }
        int length = below.length + 1 + child.name.length;
        if (length > FilePath.MAX_PATH_BYTES) {
          return child;
        }
        if (child instanceof Inode.Directory next) {
          todo.addLast(new Below(next, length));
        }
      }
    }
    return null;
  }

  /** More or fewer chunks count towards a snapshot whose entries are shared. */
  public void snapshotResized(Inode.Directory root, long ownedBytes, long storedBytes) {
    Usage change = new Usage(0, 0, 0, storedBytes, 0);
    inodes.editTotals(root).usage = ChunkTable.sum(root.usage, change, 1);
    addToAncestors(root, change, 1);
    retained.resized(root, ownedBytes, ownedBytes);
  }

  private void reservationChanged(FileId id, long change) {
    Inode file = fileOfChunk(id);
    if (!shared.isStoredCopy(file)) {
      links.entries(file).forEach(entry -> reserveInAncestors(entry, change));
    }
  }

  private void fileChanged(FileId id, Usage change) {
    Inode file = fileOfChunk(id);
    if (shared.countOwned(file, ownedLength(change), change.storedBytes())) {
      return;
    }
    for (Inode entry : links.entries(file)) {
      entryChanged(entry, links.isFirst(entry) ? change : withoutReplicas(change));
    }
  }

  private void entryChanged(Inode inode, Usage change) {
    addToAncestors(inode, change, 1);
    retained.resized(inode, change.lengthBytes(), ownedLength(change));
  }

  /** Replicas count only towards the owner of a chunk. */
  private static long ownedLength(Usage change) {
    return change.storedBytes() == 0 ? 0 : change.lengthBytes();
  }

  private Inode fileOfChunk(FileId file) {
    Inode inode = inodes.get(file.value());
    checkState(inode != null, "chunk of unknown file %s", file);
    return inode;
  }

  private void reserveInAncestors(Inode inode, long bytes) {
    retained.resized(inode, bytes, 0);
    for (Inode.Directory at = inode.parent; at != null && bytes != 0; at = at.parent) {
      at.reservedBytes += bytes;
    }
  }

  private void addToAncestors(Inode inode, Usage change, int sign) {
    for (Inode at = inode; at.parent != null && !at.holdsSnapshots(); at = at.parent) {
      inodes.editTotals(at.parent).usage = ChunkTable.sum(at.parent.usage, change, sign);
    }
  }

  /** Checks a subtree's links, order and totals, and passes each file to the visitor. */
  public void invariant(Inode top, Consumer<Inode.File> visitor) {
    check(inodes.get(top.id) == top, "index entry", top);
    check(links.entries(top.named()).contains(top), "name", top);
    if (top.named() instanceof Inode.File file && links.isFirst(top)) {
      visitor.accept(file);
      check(indexes.isCorrect(file), "index of chunks", file);
    } else if (top instanceof Inode.Directory directory && !shared.contains(top)) {
      Usage total = Inode.Directory.EMPTY;
      long reserved = 0;
      byte[] previous = {};
      for (Inode child : directory.children) {
        check(child.parent == directory, "parent", child);
        check(Arrays.compareUnsigned(previous, child.name) < 0, "order of names", directory);
        previous = child.name;
        invariant(child, visitor);
        total = child.holdsSnapshots() ? total : ChunkTable.sum(total, usage(child), 1);
        reserved += reservedBytes(child);
      }
      check(total.equals(directory.usage), "totals", directory);
      check(reserved == directory.reservedBytes, "reserved bytes", directory);
    }
  }

  private static void check(boolean holds, String what, Inode inode) {
    checkState(holds, "inode %s: wrong %s", inode.id, what);
  }

  public static LeaseFsException tooLong(FilePath path) {
    return LeaseFsException.at(
        path.text(), ErrorCode.INVALID_PATH, "a path below it would exceed 4096 bytes");
  }
}
