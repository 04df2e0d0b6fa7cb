package io.leasefs.master.state.snapshot.history;

import static io.leasefs.master.state.snapshot.history.InodeVersion.OPEN;

import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.trash.DeletedInodes;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The versions that the snapshots of one directory consist of.
 *
 * <p>The chunks that a version owns count towards the newest snapshot from before its end. A
 * version that no snapshot contains is <em>unused</em>, and is removed in steps.
 */
public final class SnapshotHistory {
  private static final Comparator<InodeVersion> BY_NAME =
      (one, other) -> {
        int order = one.compareTo(other.parent, other.name);
        return order != 0 ? order : Integer.compare(one.slot, other.slot);
      };

  /** Of the versions with one end, the unused ones come first. */
  private static final Comparator<InodeVersion> BY_END =
      (one, other) -> {
        int order = Long.compare(one.to, other.to);
        order = order != 0 ? order : Boolean.compare(isOpenDirectory(one), isOpenDirectory(other));
        order = order != 0 ? order : Long.compare(other.from, one.from);
        return order != 0 ? order : Integer.compare(one.slot, other.slot);
      };

  /** The length of the chunks that some versions own, and the size of their replicas. */
  record Owned(long lengthBytes, long storedBytes) {
    static final Owned NOTHING = new Owned(0, 0);

    Owned plus(Owned other) {
      return new Owned(lengthBytes + other.lengthBytes, storedBytes + other.storedBytes);
    }

    Owned negated() {
      return new Owned(-lengthBytes, -storedBytes);
    }
  }

  /** The ordinal at which it began. */
  final long id;

  final long directory;
  final ChangedInodes changes;

  /** By ordinal. */
  final NavigableMap<Long, SnapshotView> snapshots = new TreeMap<>();

  /** The ranges of ends, from first to last, that may have unused versions. */
  final NavigableMap<Long, Long> unswept = new TreeMap<>();

  final List<@Nullable InodeVersion> slots = new ArrayList<>();
  final VersionIndex entries = new VersionIndex(BY_NAME);
  final VersionIndex subdirectories = new VersionIndex(BY_NAME);

  /** Whether a snapshot is being taken in slices. It needs the open versions. */
  boolean staged;

  /** The last ordinal at which a version has ended. Not in checkpoints. */
  long lastEnd;

  Owned ownedByOpen = Owned.NOTHING;

  private final VersionIndex byEnd = new VersionIndex(BY_END);
  private final BitSet usedSlots = new BitSet();

  /** No lower slot is free. */
  private int freeSlot;

  private final InodeTree tree;
  private final SharedSnapshots shared;
  private final DeletedInodes deleted;
  private final Consumer<Inode> purge;

  SnapshotHistory(
      InodeTree tree,
      SharedSnapshots shared,
      DeletedInodes deleted,
      Consumer<Inode> purge,
      Predicate<Inode> hasProvisionalTime,
      long id,
      long directory) {
    this.tree = tree;
    this.shared = shared;
    this.deleted = deleted;
    this.purge = purge;
    this.id = id;
    this.directory = directory;
    this.changes = new ChangedInodes(tree, this, hasProvisionalTime);
  }

  // ---------------------------------------------------------------- reads

  /** Whether it has lost its last snapshot. The directory's next one begins a new history. */
  boolean isRetired() {
    return snapshots.isEmpty() && !staged;
  }

  int slotCount() {
    return usedSlots.length();
  }

  @Nullable InodeVersion version(long origin, long ordinal) {
    return shared.version(this, origin, ordinal);
  }

  @Nullable InodeVersion open(long origin) {
    return version(origin, InodeVersion.LATEST);
  }

  @Nullable InodeVersion entry(long parent, byte[] name, long ordinal) {
    return entries.firstIn(
        ordinal, one -> one.compareTo(parent, name) < 0, one -> one.compareTo(parent, name) == 0);
  }

  @Nullable InodeVersion nextOpenEntry(long parent, byte[] after) {
    return entries.firstIn(
        InodeVersion.LATEST, one -> one.compareTo(parent, after) <= 0, one -> one.parent == parent);
  }

  public @Nullable SnapshotView newestBefore(long ordinal) {
    Map.Entry<Long, SnapshotView> found = snapshots.lowerEntry(ordinal);
    return found == null ? null : found.getValue();
  }

  public boolean isInSnapshot(InodeVersion version) {
    SnapshotView newest = newestBefore(version.to);
    return newest != null && newest.ordinal >= version.from;
  }

  /** An open directory holds no chunks, and keeping it saves a scan of its entries. */
  boolean isUnused(InodeVersion version) {
    return isRetired()
        || !(isInSnapshot(version) || isOpenDirectory(version) || (staged && version.isOpen()));
  }

  private static boolean isOpenDirectory(InodeVersion version) {
    return version.isOpen() && version instanceof InodeVersion.OfDirectory;
  }

  Owned ownedBy(InodeVersion version) {
    long stored = tree.usage(version.copy).storedBytes();
    return stored == 0 ? Owned.NOTHING : new Owned(tree.ownedBytes(version.copy), stored);
  }

  // ---------------------------------------------------------------- versions

  int takeSlot() {
    freeSlot = usedSlots.nextClearBit(freeSlot);
    return freeSlot++;
  }

  /** Adds the names of one inode, which have their slots. */
  void add(List<InodeVersion> names) {
    List<InodeVersion> links = names.size() > 1 ? List.copyOf(names) : null;
    for (InodeVersion name : names) {
      name.links = links;
      while (slots.size() <= name.slot) {
        slots.add(null);
      }
      slots.set(name.slot, name);
      usedSlots.set(name.slot);
      entries.add(name);
    }
    InodeVersion version = names.getFirst();
    if (version instanceof InodeVersion.OfDirectory) {
      subdirectories.add(version);
    }
    byEnd.add(version);
    shared.index(version);
  }

  /** Ends an open version, so that no later snapshot contains it. */
  void end(InodeVersion version, long ordinal) {
    ownedByOpen = ownedByOpen.plus(ownedBy(version).negated());
    lastEnd = ordinal;
    byEnd.remove(version);
    for (InodeVersion name : version.names()) {
      name.to = ordinal;
      entries.ended(name);
    }
    if (version instanceof InodeVersion.OfDirectory) {
      subdirectories.ended(version);
    }
    byEnd.add(version);
    if (!isInSnapshot(version)) {
      remove(version);
    }
  }

  /** Counts a change of the chunks that a version owns. */
  void count(InodeVersion version, Owned change) {
    if (version.isOpen()) {
      ownedByOpen = ownedByOpen.plus(change);
    }
    countBefore(version.to, change);
  }

  private void countBefore(long ordinal, Owned change) {
    SnapshotView snapshot = newestBefore(ordinal);
    if (snapshot != null && !change.equals(Owned.NOTHING)) {
      snapshot.ownedBytes += change.lengthBytes;
      tree.snapshotResized(snapshot.root, change.lengthBytes, change.storedBytes);
    }
  }

  private void remove(InodeVersion version) {
    count(version, ownedBy(version).negated());
    for (InodeVersion name : version.names()) {
      entries.remove(name);
      slots.set(name.slot, null);
      usedSlots.clear(name.slot);
      freeSlot = Math.min(freeSlot, name.slot);
    }
    if (version instanceof InodeVersion.OfDirectory) {
      subdirectories.remove(version);
    }
    byEnd.remove(version);
    shared.unindex(version);
    if (version.copy instanceof Inode.File file && !file.chunks.isEmpty()) {
      deleted.discard(file);
      deleted.charge(file, (Inode.Directory) tree.inodes.get(directory));
    } else {
      purge.accept(version.copy);
    }
  }

  // ---------------------------------------------------------------- snapshots

  /** Adds a snapshot of the open versions. */
  void addSnapshot(SnapshotView snapshot) {
    countBefore(OPEN, ownedByOpen.negated());
    snapshots.put(snapshot.ordinal, snapshot);
    countBefore(OPEN, ownedByOpen);
  }

  void removeSnapshot(SnapshotView snapshot) {
    snapshots.remove(snapshot.ordinal);
    countBefore(snapshot.ordinal, snapshot.owned());
    sweepLater(
        snapshot.ordinal, Objects.requireNonNullElse(snapshots.higherKey(snapshot.ordinal), OPEN));
  }

  void sweepLater(long first, long last) {
    unswept.merge(first, last, Math::max);
  }

  /**
   * Removes unused versions, and returns the work done. It visits one used version per end.
   *
   * <p>Removing an open version marks its live inode as changed, so that the next snapshot copies
   * that inode again.
   */
  int sweep(int limit) {
    int work = 0;
    while (work < limit && !unswept.isEmpty()) {
      Map.Entry<Long, Long> range = unswept.firstEntry();
      long firstEnd = range.getKey();
      InodeVersion version = byEnd.first(one -> one.to < firstEnd);
      if (version != null && isUnused(version)) {
        remove(version);
        if (version.isOpen() && !isRetired()) {
          changes.versionRemoved(version.origin);
        }
        work += version.names().size() + version.recountWork();
      } else {
        unswept.remove(firstEnd);
        if (version != null && version.to < range.getValue()) {
          sweepLater(version.to + 1, range.getValue());
        }
        work++;
      }
    }
    return work;
  }
}
