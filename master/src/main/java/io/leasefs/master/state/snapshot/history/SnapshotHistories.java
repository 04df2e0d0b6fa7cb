package io.leasefs.master.state.snapshot.history;

import io.leasefs.master.state.inode.Children;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.open.HoldTable;
import io.leasefs.master.state.trash.DeletedInodes;
import io.leasefs.master.state.trash.Trash;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Takes and deletes {@link SharedSnapshots}, and removes the versions that they no longer use. */
public final class SnapshotHistories {
  private final NavigableMap<Long, SnapshotHistory> unswept = new TreeMap<>();
  private final InodeTree tree;
  private final SharedSnapshots shared;
  private final DeletedInodes deleted;
  private final HoldTable holdTable;
  private final Consumer<Inode> purge;
  private final Predicate<Inode> hasProvisionalTime;

  public SnapshotHistories(
      InodeTree tree,
      SharedSnapshots shared,
      DeletedInodes deleted,
      HoldTable holdTable,
      Consumer<Inode> purge,
      Predicate<Inode> hasProvisionalTime) {
    this.tree = tree;
    this.shared = shared;
    this.deleted = deleted;
    this.holdTable = holdTable;
    this.purge = purge;
    this.hasProvisionalTime = hasProvisionalTime;
  }

  /** Whether the directory's next snapshot may have to copy more inodes and chunks than this. */
  public boolean exceeds(Inode directory, int limit) {
    SnapshotHistory history = shared.byDirectory.get(directory.id);
    return history == null
        ? ChangedInodes.size(tree.usage(directory)) > limit
        : history.changes.exceeds(limit);
  }

  /** Copies one slice for the directory's next snapshot, and returns the work done. */
  public long stage(Inode directory, int limit, long ordinal) {
    SnapshotHistory history = historyOf(directory, ordinal);
    history.staged = true;
    return history.changes.copy(limit, ordinal);
  }

  /** Gives up what has been staged for the directory, unless a snapshot has it by now. */
  public void endStaging(long directory) {
    SnapshotHistory history = shared.byDirectory.get(directory);
    if (history != null && history.staged) {
      history.staged = false;
      history.changes.interrupt();
      history.sweepLater(InodeVersion.OPEN, InodeVersion.OPEN);
      beginSweep(history);
    }
  }

  /** Copies what is left, and shows the directory's entries in a root that has no parent yet. */
  public void take(Inode directory, Inode.Directory root, long ordinal) {
    SnapshotHistory history = historyOf(directory, ordinal);
    history.changes.copy(Long.MAX_VALUE, ordinal);
    history.changes.clear();
    Inode totals = Objects.requireNonNull(history.open(directory.id)).copy;
    tree.inodes.edit(root).usage = tree.usage(totals);
    root.pathBytesBelow = history.changes.pathBytesBelow;
    int slots = history.slotCount();
    long firstId = shared.ids.reserve(SnapshotView.idCount(slots), ordinal);
    var snapshot = new SnapshotView(history, root, ordinal, firstId, slots);
    history.addSnapshot(snapshot);
    shared.register(snapshot);
  }

  /** Empties the root of a snapshot that is being deleted, if it is one of these. */
  public void release(Inode.Directory root) {
    SnapshotView snapshot = shared.byRoot.remove(root.id);
    if (snapshot == null) {
      return;
    }
    shared.byFirstId.remove(snapshot.firstId);
    holdTable.removeRange(snapshot.firstId, snapshot.endId());
    snapshot.history.removeSnapshot(snapshot);
    Inode.Directory holder = tree.unlink(root);
    root.setEntries(new Children(), null);
    root.usage = Inode.Directory.EMPTY;
    tree.link(holder, root);
    beginSweep(snapshot.history);
  }

  public boolean hasUnusedVersions() {
    return !unswept.isEmpty();
  }

  /**
   * Hands unused versions over for purging, and returns the work done. They replace the files that
   * this purge takes, and fill the queue up to one step.
   */
  public int sweepBeforePurge(int files) {
    int room = Math.max(0, Trash.STEP - deleted.pendingDeletion.size());
    int limit = files == 0 ? Trash.STEP : files + room;
    return unswept.isEmpty() ? 0 : sweep(unswept.firstEntry().getValue(), limit);
  }

  private int sweep(SnapshotHistory history, int limit) {
    int work = history.sweep(limit);
    if (history.unswept.isEmpty()) {
      unswept.remove(history.id);
      if (history.isRetired()) {
        shared.histories.remove(history.id);
      }
    }
    return work;
  }

  private void beginSweep(SnapshotHistory history) {
    if (history.isRetired()) {
      shared.byDirectory.remove(history.directory);
      history.changes.clear();
      history.sweepLater(0, InodeVersion.OPEN);
    }
    unswept.put(history.id, history);
    sweep(history, Trash.STEP);
  }

  private SnapshotHistory historyOf(Inode directory, long ordinal) {
    SnapshotHistory history = shared.byDirectory.get(directory.id);
    if (history == null) {
      history = newHistory(ordinal, directory.id);
      history.changes.mark(directory.id);
      shared.histories.put(history.id, history);
      shared.byDirectory.put(directory.id, history);
    }
    return history;
  }

  /** Adds a history from a checkpoint. */
  void load(SnapshotHistory history) {
    shared.histories.put(history.id, history);
    history.snapshots.values().forEach(shared::register);
    if (!history.isRetired()) {
      shared.byDirectory.put(history.directory, history);
    }
    if (!history.unswept.isEmpty()) {
      unswept.put(history.id, history);
    }
  }

  SnapshotHistory newHistory(long id, long directory) {
    return new SnapshotHistory(tree, shared, deleted, purge, hasProvisionalTime, id, directory);
  }
}
