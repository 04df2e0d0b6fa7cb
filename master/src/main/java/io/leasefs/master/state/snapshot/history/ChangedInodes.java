package io.leasefs.master.state.snapshot.history;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeCodec;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.UnlistedEntries;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers where a live tree differs from the open versions of its history, and copies only that.
 *
 * <p>An inode is marked if it changes while it has an open version, or enters a directory that has
 * one. That also happens outside the tree, to which it may return. The entries of a directory that
 * has entered or left the tree are found by a scan. Copying may stop after any step and continue
 * after further changes. Logged entries depend on what is marked, and on how work is counted.
 */
final class ChangedInodes {
  private static final byte[] START = {};
  private static final long NEVER = Long.MAX_VALUE;

  /** The ids of live inodes. */
  final NavigableSet<Long> marked = new TreeSet<>();

  /** By directory, the last name that its scan has visited. */
  final NavigableMap<Long, byte[]> scans = new TreeMap<>();

  /** The tree has neither changed nor got a snapshot since this ordinal. */
  long unchangedSince = NEVER;

  /** Like {@link Inode.Directory#pathBytesBelow}, without the paths in the tree's own snapshots. */
  int pathBytesBelow;

  private final SnapshotHistory history;
  private final InodeTree tree;
  private final Predicate<Inode> hasProvisionalTime;

  ChangedInodes(InodeTree tree, SnapshotHistory history, Predicate<Inode> hasProvisionalTime) {
    this.hasProvisionalTime = hasProvisionalTime;
    this.tree = tree;
    this.history = history;
  }

  boolean isEmpty() {
    return marked.isEmpty() && scans.isEmpty();
  }

  void mark(long origin) {
    marked.add(origin);
    unchangedSince = NEVER;
  }

  /** Keeps files that come and go between two snapshots from filling the heap. */
  void unmarkIfUnrelated(long origin) {
    if (origin != history.directory
        && history.open(origin) == null
        && history.nextOpenEntry(origin, START) == null
        && liveEntries(origin).stream().noneMatch(this::hasOpenParent)) {
      marked.remove(origin);
    }
  }

  void versionRemoved(long origin) {
    mark(origin);
    unmarkIfUnrelated(origin);
  }

  /** The tree may now change where it has no versions yet, which marks nothing. */
  void interrupt() {
    unchangedSince = NEVER;
  }

  void clear() {
    marked.clear();
    scans.clear();
    unchangedSince = NEVER;
  }

  // ---------------------------------------------------------------- estimating

  /** Whether {@link #copy} may have more than this much work. Its own work is within the limit. */
  boolean exceeds(int limit) {
    Set<Long> affected = withAncestors(limit);
    if (affected == null) {
      return true;
    }
    long work = (long) affected.size() - marked.size();
    for (long origin : marked) {
      InodeVersion old = history.open(origin);
      List<Inode> names = namesInTree(origin);
      if (names.isEmpty()) {
        work += old == null ? 1 : size(tree.usage(old.copy));
      } else if (old instanceof InodeVersion.OfDirectory) {
        work++;
      } else {
        work += names.size() - 1 + size(tree.usage(names.getFirst()));
        work += old == null ? 0 : old.recountWork();
      }
      if (work > limit) {
        return true;
      }
    }
    return false;
  }

  static long size(Usage usage) {
    return usage.files() + usage.folders() + usage.chunks();
  }

  /** The marked inodes and the directories above them; null if they are too many or unknown. */
  @Nullable Set<Long> withAncestors(int limit) {
    if (!scans.isEmpty() || marked.size() > limit) {
      return null;
    }
    Set<Long> all = new HashSet<>(marked);
    for (long origin : marked) {
      for (Inode entry : liveEntries(origin)) {
        Inode at = entry;
        while (at.id != history.directory && at.parent != null && all.add(at.parent.id)) {
          at = at.parent;
        }
      }
      if (all.size() > limit) {
        return null;
      }
    }
    return all;
  }

  // ---------------------------------------------------------------- copying

  /** Brings the open versions closer to the live tree. Returns the work done, 0 if none is left. */
  long copy(long limit, long ordinal) {
    unchangedSince = Math.min(unchangedSince, ordinal);
    UnlistedEntries.Totals unlisted = tree.unlisted.totals(tree);
    long work = 0;
    while (work < limit && !isEmpty()) {
      work += marked.isEmpty() ? scanOneEntry() : renew(marked.removeFirst(), unlisted, ordinal);
    }
    return work;
  }

  /** Marks the next entry that a directory's versions lack, or have although it has left. */
  private int scanOneEntry() {
    Map.Entry<Long, byte[]> scan = scans.pollLastEntry();
    long directory = scan.getKey();
    if (history.open(directory) == null) {
      InodeVersion gone = history.nextOpenEntry(directory, scan.getValue());
      if (gone != null) {
        scans.put(directory, gone.name);
        marked.add(gone.origin);
      }
      return 0;
    }
    Inode next = InodeCodec.directory(tree.inodes, directory).children.nextListed(scan.getValue());
    if (next == null) {
      return 0;
    }
    scans.put(directory, next.name);
    if (history.entry(directory, next.name, InodeVersion.LATEST) != null) {
      return 1;
    }
    marked.add(next.named().id);
    return 0;
  }

  /** Ends an inode's open version, and gives it a new one if it is in the tree. */
  private int renew(long origin, UnlistedEntries.Totals unlisted, long ordinal) {
    InodeVersion old = history.open(origin);
    int work = 0;
    if (old != null) {
      history.end(old, ordinal);
      work = old.recountWork();
    }
    List<Inode> names = new ArrayList<>();
    for (Inode entry : liveEntries(origin)) {
      if (pathBytes(entry) >= 0) {
        names.add(entry);
      } else if (hasOpenParent(entry)) {
        // Its directory has left the tree too. If that returns, this entry must be found again.
        marked.add(parentOf(entry));
        scans.put(parentOf(entry), START);
      }
    }
    if (names.isEmpty()) {
      if (history.nextOpenEntry(origin, START) != null) {
        scans.put(origin, START);
      }
      return work + 1;
    }
    Inode copy = addVersion(names, unlisted, ordinal);
    if (old == null && copy instanceof Inode.Directory) {
      scans.put(origin, START);
    }
    names.forEach(this::renewParentLater);
    return work + names.size() + (copy instanceof Inode.File file ? file.chunks.size() : 0);
  }

  private void renewParentLater(Inode entry) {
    if (entry.id != history.directory) {
      InodeVersion parent = history.open(parentOf(entry));
      if (parent == null || parent.from < unchangedSince) {
        marked.add(parentOf(entry));
      }
      int below = entry instanceof Inode.Directory directory ? directory.pathBytesBelow : 0;
      pathBytesBelow =
          Math.clamp((long) pathBytes(entry) + below, pathBytesBelow, FilePath.MAX_PATH_BYTES);
    }
  }

  private Inode addVersion(List<Inode> names, UnlistedEntries.Totals unlisted, long ordinal) {
    Inode live = names.getFirst().named();
    Inode copy = live.duplicate(tree.inodes.reserveIds(1, ordinal), live.createdMillis);
    copy.name = names.getFirst().name;
    if (hasProvisionalTime.test(live)) {
      // The close sets the time of the last write, which this copy may lack although it came in the
      // same millisecond. No close leaves this pair of times, so a backup reads the file again.
      copy.changedMillis--;
    }
    tree.inodes.add(copy);
    List<InodeVersion> versions = new ArrayList<>();
    if (live instanceof Inode.Directory directory && copy instanceof Inode.Directory totals) {
      var version =
          new InodeVersion.OfDirectory(history, copy, live.id, parentOf(live), live.name, ordinal);
      version.entries = unlisted.listedEntries(directory);
      version.subdirectories = unlisted.listedSubdirectories(directory);
      totals.usage = InodeTree.withoutReplicas(unlisted.listedUsage(directory));
      totals.pathBytesBelow = directory.pathBytesBelow;
      versions.add(version);
    } else {
      tree.shareChunks((Inode.File) copy);
      for (Inode entry : names) {
        versions.add(
            new InodeVersion(history, copy, live.id, parentOf(entry), entry.name, ordinal));
      }
    }
    versions.forEach(version -> version.slot = history.takeSlot());
    history.add(versions);
    return copy;
  }

  // ---------------------------------------------------------------- the live tree

  List<Inode> liveEntries(long origin) {
    Inode live = tree.inodes.get(origin);
    return live == null ? List.of() : tree.links.entries(live);
  }

  List<Inode> namesInTree(long origin) {
    return liveEntries(origin).stream().filter(entry -> pathBytes(entry) >= 0).toList();
  }

  /** The length of an entry's path below the directory; negative if a snapshot leaves it out. */
  private int pathBytes(Inode entry) {
    int length = 0;
    for (Inode at = entry; at != null; at = at.parent) {
      if (at.id == history.directory) {
        return length;
      }
      if (!at.isListed()) {
        break;
      }
      length += 1 + at.name.length;
    }
    return -1;
  }

  private boolean hasOpenParent(Inode entry) {
    return entry.parent != null && entry.isListed() && history.open(entry.parent.id) != null;
  }

  private long parentOf(Inode entry) {
    return entry.id == history.directory
        ? InodeVersion.NO_PARENT
        : Objects.requireNonNull(entry.parent).id;
  }
}
