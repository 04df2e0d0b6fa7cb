package io.leasefs.master.state.snapshot.history;

import com.google.common.collect.Lists;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.FileId;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.SharedEntries;
import java.util.AbstractList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots from feature level 3 on, which share whatever has not changed between them.
 *
 * <p>Each directory with such snapshots has a {@link SnapshotHistory} of {@link InodeVersion}s.
 * {@link ChangedInodes} adds versions, and a {@link SnapshotView} shows those of one snapshot. A
 * file in a snapshot thus has three ids: that of its live <em>origin</em>, that of the stored
 * <em>copy</em> by which chunks know it, and the one that clients see, which differs by snapshot.
 */
public final class SharedSnapshots implements SharedEntries {
  /** A comparison with the live tree skips nothing if more inodes have changed. */
  private static final int MAX_KNOWN_CHANGES = 8_192;

  /** The newest version of an inode comes first in its history. */
  private static final Comparator<InodeVersion> BY_ORIGIN =
      (one, other) -> compare(one, other.origin, other.history.id, other.from);

  /** By id, including the retired ones that still have versions. */
  public final NavigableMap<Long, SnapshotHistory> histories = new TreeMap<>();

  final SnapshotIds ids = new SnapshotIds();

  final NavigableMap<Long, SnapshotHistory> byDirectory = new TreeMap<>();
  final NavigableMap<Long, SnapshotView> byRoot = new TreeMap<>();
  final NavigableMap<Long, SnapshotView> byFirstId = new TreeMap<>();
  private final VersionIndex byOrigin = new VersionIndex(BY_ORIGIN);
  private final VersionIndex byCopy = new VersionIndex(Comparator.comparingLong(v -> v.copy.id));

  // ---------------------------------------------------------------- snapshots

  /** The ordinal of the entry that took the snapshot with this root; 0 if it is not shared. */
  public long ordinalOf(long root) {
    SnapshotView snapshot = byRoot.get(root);
    return snapshot == null ? 0 : snapshot.ordinal;
  }

  public boolean hasIdsLeft() {
    return !ids.isExhausted();
  }

  public boolean isStaged(long directory) {
    SnapshotHistory history = byDirectory.get(directory);
    return history != null && history.staged;
  }

  void register(SnapshotView snapshot) {
    byRoot.put(snapshot.root.id, snapshot);
    byFirstId.put(snapshot.firstId, snapshot);
  }

  // ---------------------------------------------------------------- changes of live inodes

  /** Called before a live inode is changed. */
  public void changed(Inode inode) {
    long origin = inode.named().id;
    whereOpen(origin, changes -> changes.mark(origin));
  }

  @Override
  public void entered(Inode.Directory parent, Inode child) {
    if (child.isListed()) {
      whereOpen(parent.id, changes -> changes.mark(child.named().id));
    }
  }

  @Override
  public void left(Inode.Directory parent, Inode child) {
    if (child.isListed()) {
      whereOpen(
          parent.id,
          changes -> {
            changes.mark(parent.id);
            changes.unmarkIfUnrelated(child.named().id);
          });
    }
  }

  /** Visits each history in which the inode has an open version. */
  private void whereOpen(long origin, Consumer<ChangedInodes> visitor) {
    InodeVersion newest = byDirectory.isEmpty() ? null : seek(origin, 0, InodeVersion.LATEST);
    while (newest != null) {
      if (newest.isOpen() && !newest.history.isRetired()) {
        visitor.accept(newest.history.changes);
      }
      newest = seek(origin, newest.history.id + 1, InodeVersion.LATEST);
    }
  }

  // ---------------------------------------------------------------- versions

  void index(InodeVersion version) {
    byOrigin.add(version);
    byCopy.add(version);
  }

  void unindex(InodeVersion version) {
    byOrigin.remove(version);
    byCopy.remove(version);
  }

  @Nullable InodeVersion version(SnapshotHistory history, long origin, long ordinal) {
    InodeVersion found = seek(origin, history.id, ordinal);
    return found != null && found.history == history && found.isIn(ordinal) ? found : null;
  }

  private @Nullable InodeVersion seek(long origin, long history, long ordinal) {
    InodeVersion found = byOrigin.first(one -> compare(one, origin, history, ordinal) < 0);
    return found != null && found.origin == origin ? found : null;
  }

  private static int compare(InodeVersion version, long origin, long history, long from) {
    int order = Long.compare(version.origin, origin);
    order = order != 0 ? order : Long.compare(version.history.id, history);
    return order != 0 ? order : Long.compare(from, version.from);
  }

  /** The version whose stored copy this is, if any. */
  public @Nullable InodeVersion ofCopy(Inode inode) {
    if (inode.parent != null || byCopy.size() == 0) {
      return null;
    }
    InodeVersion found = byCopy.first(one -> one.copy.id < inode.id);
    return found != null && found.copy == inode ? found : null;
  }

  @Override
  public boolean isStoredCopy(Inode inode) {
    return ofCopy(inode) != null;
  }

  @Override
  public boolean countOwned(Inode file, long lengthBytes, long storedBytes) {
    InodeVersion version = ofCopy(file);
    if (version != null) {
      version.history.count(version, new SnapshotHistory.Owned(lengthBytes, storedBytes));
    }
    return version != null;
  }

  @Override
  public OptionalLong ownedBytes(Inode inode) {
    SnapshotView snapshot = snapshotOf(inode.id);
    return snapshot == null ? OptionalLong.empty() : OptionalLong.of(snapshot.ownedBytes);
  }

  /** The stored copies, less the inodes that the totals of the snapshots count instead. */
  public long uncountedInodes() {
    long count = byCopy.size();
    for (SnapshotView snapshot : byRoot.values()) {
      Usage usage = snapshot.root.usage;
      count -= usage.files() + usage.folders() - 1;
    }
    return count;
  }

  // ---------------------------------------------------------------- inodes in snapshots

  @Nullable SnapshotView snapshotOf(long id) {
    Map.Entry<Long, SnapshotView> found =
        SnapshotIds.includes(id) ? byFirstId.floorEntry(id) : null;
    return found != null && id < found.getValue().endId() ? found.getValue() : byRoot.get(id);
  }

  public @Nullable Inode find(long id) {
    SnapshotView snapshot = snapshotOf(id);
    return snapshot == null ? null : snapshot.find(id);
  }

  private @Nullable InodeVersion shownAs(Inode inode) {
    SnapshotView snapshot = snapshotOf(inode.id);
    return snapshot == null ? null : snapshot.version(inode.id);
  }

  @Override
  public boolean contains(Inode inode) {
    return snapshotOf(inode.id) != null;
  }

  @Override
  public Inode.File stored(Inode.File file) {
    InodeVersion version = SnapshotIds.includes(file.id) ? shownAs(file) : null;
    return version == null ? file : (Inode.File) version.copy;
  }

  /** The id of the live inode that an inode in a snapshot copies, or else its own. */
  public long origin(Inode inode) {
    InodeVersion version = shownAs(inode);
    return version == null ? inode.named().id : version.origin;
  }

  /** Like {@link #origin}, but empty for an inode that is in none of these snapshots. */
  public Optional<FileId> originalId(Inode inode) {
    return Optional.ofNullable(shownAs(inode)).map(version -> new FileId(version.origin));
  }

  @Override
  public @Nullable List<Inode> names(Inode inode) {
    SnapshotView snapshot = SnapshotIds.includes(inode.id) ? snapshotOf(inode.id) : null;
    if (snapshot != null) {
      return namesIn(snapshot.root, origin(inode));
    }
    InodeVersion version = ofCopy(inode);
    if (version == null || !version.history.isInSnapshot(version)) {
      return null;
    }
    List<InodeVersion> names = version.names();
    List<SnapshotView> snapshots =
        List.copyOf(version.history.snapshots.subMap(version.from, version.to).values()).reversed();
    return new AbstractList<>() {
      @Override
      public int size() {
        return snapshots.size() * names.size();
      }

      @Override
      public Inode get(int index) {
        return snapshots.get(index / names.size()).entry(names.get(index % names.size()));
      }
    };
  }

  /** The entries with this origin in the snapshot with this root, or in a live directory. */
  public List<Inode> namesIn(Inode.Directory top, long origin) {
    SnapshotView snapshot = byRoot.get(top.id);
    if (snapshot == null) {
      return Objects.requireNonNull(byDirectory.get(top.id)).changes.namesInTree(origin);
    }
    InodeVersion version = snapshot.history.version(origin, snapshot.ordinal);
    return version == null ? List.of() : Lists.transform(version.names(), snapshot::entry);
  }

  /** The origin of a file that a chunk refers to, if the snapshot with this root has that file. */
  public OptionalLong originIn(Inode.Directory root, FileId stored) {
    SnapshotView snapshot = Objects.requireNonNull(byRoot.get(root.id));
    InodeVersion version = byCopy.first(one -> one.copy.id < stored.value());
    return version != null
            && version.copy.id == stored.value()
            && version.history == snapshot.history
            && version.isIn(snapshot.ordinal)
        ? OptionalLong.of(version.origin)
        : OptionalLong.empty();
  }

  /**
   * Tells whether an inode in a snapshot is known to equal one in another snapshot of the same
   * directory, or in that directory itself, with everything below it.
   *
   * @param top the root of the second tree
   */
  public BiPredicate<Inode, Inode> sameness(Inode.Directory top) {
    SnapshotHistory live = byDirectory.get(top.id);
    Set<Long> changed = live == null ? null : live.changes.withAncestors(MAX_KNOWN_CHANGES);
    return (before, after) -> {
      InodeVersion version = shownAs(before);
      if (version == null || changed == null) {
        return version != null && version == shownAs(after);
      }
      return version.isOpen() && version.origin == after.id && !changed.contains(after.id);
    };
  }
}
