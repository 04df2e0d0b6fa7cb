package io.leasefs.master.state.snapshot.history;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeCodec;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.snapshot.history.SnapshotHistory.Owned;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Checks a {@link SnapshotHistory}. Above all, the open versions must equal the live tree wherever
 * no change is marked, and so everywhere just after a snapshot.
 */
public final class HistoryInvariants {
  private final SnapshotHistory history;
  private final ChangedInodes changes;
  private final InodeTree tree;
  private final SharedSnapshots shared;

  public HistoryInvariants(InodeTree tree, SharedSnapshots shared, SnapshotHistory history) {
    this.tree = tree;
    this.shared = shared;
    this.history = history;
    this.changes = history.changes;
  }

  /** Passes each stored file to the visitor. */
  public void check(Consumer<Inode.File> visitor) {
    Map<SnapshotView, Owned> bySnapshot = new HashMap<>();
    Owned byOpen = Owned.NOTHING;
    for (InodeVersion version : history.slots) {
      if (version == null || version.names().getFirst() != version) {
        continue;
      }
      checkVersion(version, visitor);
      Owned owned = history.ownedBy(version);
      SnapshotView charged = history.newestBefore(version.to);
      if (charged != null) {
        bySnapshot.merge(charged, owned, Owned::plus);
      }
      byOpen = version.isOpen() ? byOpen.plus(owned) : byOpen;
    }
    require(byOpen.equals(history.ownedByOpen), "has wrong owned bytes", history.directory);
    for (SnapshotView snapshot : history.snapshots.values()) {
      Owned expected = bySnapshot.getOrDefault(snapshot, Owned.NOTHING);
      require(snapshot.owned().equals(expected), "has wrong owned bytes", snapshot.root.id);
    }
  }

  private void checkVersion(InodeVersion version, Consumer<Inode.File> visitor) {
    long id = version.origin;
    require(
        shared.ofCopy(tree.inodes.known(version.copy.id)) == version
            && history.version(id, version.from) == version,
        "is not indexed",
        id);
    require(!history.isUnused(version) || !history.unswept.isEmpty(), "is never removed", id);
    if (version.copy instanceof Inode.File file) {
      visitor.accept(file);
      require(tree.indexes.isCorrect(file), "has a wrong index of chunks", id);
    } else if (history.isInSnapshot(version)) {
      SnapshotView newest = Objects.requireNonNull(history.newestBefore(version.to));
      checkTotals((Inode.Directory) newest.entry(version), id);
    }
    if (version.isOpen() && !history.isRetired() && !changes.marked.contains(id)) {
      checkUnchanged(version, tree.inodes.known(id));
    }
  }

  private void checkTotals(Inode.Directory directory, long id) {
    Usage total = Inode.Directory.EMPTY;
    int entries = 0;
    int subdirectories = 0;
    for (Inode child : directory.children) {
      total = ChunkTable.sum(total, tree.usage(child), 1);
      entries++;
      subdirectories += child instanceof Inode.Directory ? 1 : 0;
    }
    require(
        InodeTree.withoutReplicas(total).equals(InodeTree.withoutReplicas(directory.usage))
            && entries == directory.children.size()
            && subdirectories == directory.subdirectoryCount(),
        "has wrong totals",
        id);
  }

  private void checkUnchanged(InodeVersion version, Inode live) {
    Inode copy = version.copy;
    require(
        copy.attributes.equals(live.attributes)
            && Objects.equals(copy.extras, live.extras)
            && copy.modifiedMillis == live.modifiedMillis
            && (copy.changedMillis == live.changedMillis
                || (live instanceof Inode.File && copy.changedMillis == live.changedMillis - 1))
            && (live instanceof Inode.File file
                ? file.chunks.equals(((Inode.File) copy).chunks)
                : ((Inode.Directory) live).quota.equals(((Inode.Directory) copy).quota)),
        "has changed without a mark",
        live.id);
    for (InodeVersion name : version.names()) {
      Inode entry =
          name.parent == InodeVersion.NO_PARENT
              ? live
              : InodeCodec.directory(tree.inodes, name.parent).children.get(name.name);
      require(entry != null && entry.named() == live, "has moved without a mark", live.id);
    }
    require(
        !changes.isEmpty() || changes.namesInTree(live.id).size() == version.names().size(),
        "has left without a mark",
        live.id);
    if (live instanceof Inode.Directory directory) {
      byte[] scanned = changes.scans.get(live.id);
      for (Inode child : directory.children) {
        require(
            !child.isListed()
                || child.id == history.directory
                || changes.marked.contains(child.named().id)
                || (scanned != null && Arrays.compareUnsigned(scanned, child.name) < 0)
                || history.entry(live.id, child.name, InodeVersion.LATEST) != null,
            "has entered without a mark",
            child.id);
      }
    }
  }

  private void require(boolean holds, String otherwise, long inode) {
    if (!holds) {
      throw new IllegalStateException(
          "snapshots of directory " + history.directory + ": inode " + inode + " " + otherwise);
    }
  }
}
