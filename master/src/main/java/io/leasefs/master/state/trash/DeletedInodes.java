package io.leasefs.master.state.trash;

import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.RetainedTable.Charge;
import io.leasefs.master.state.inode.RetainedTable.Kind;
import io.leasefs.master.state.level.LoggedLevel;
import io.leasefs.master.state.open.HoldTable;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides why an inode that has left the tree is still stored: for the trash, for a holder, or
 * until its purge. It charges that inode to the directory that it came from.
 */
public final class DeletedInodes {
  public final FormerAncestors formerAncestors;
  public final RecentDeletions recent = new RecentDeletions();

  /** The roots of the trees that await their purge. */
  public final NavigableSet<Inode> pendingDeletion =
      new TreeSet<>(Comparator.comparingLong(inode -> inode.id));

  private final InodeTree tree;
  private final Trash trash;
  private final RetainedChunks retainedChunks;
  private final HoldTable holdTable;
  private final LoggedLevel level;

  public DeletedInodes(
      InodeTree tree,
      Trash trash,
      RetainedChunks retainedChunks,
      HoldTable holdTable,
      LoggedLevel level) {
    this.tree = tree;
    this.trash = trash;
    this.retainedChunks = retainedChunks;
    this.holdTable = holdTable;
    this.level = level;
    this.formerAncestors = new FormerAncestors(() -> level.has(Feature.HIDDEN_ANCESTORS));
  }

  /** Permanently deletes an inode that has no parent and no links. */
  public void deleteDetached(Inode inode, Inode.@Nullable Directory origin) {
    recent.add(inode);
    deleteUnlessHeld(inode);
    charge(inode, origin);
  }

  /** Charges a snapshot, or an inode without a parent, to a directory. */
  public void charge(Inode top, Inode.@Nullable Directory origin) {
    Kind kind = kindOf(top);
    if (origin != null && (level.has(RuleChange.REVISED_RULES) || kind == Kind.SNAPSHOT)) {
      Trash.Entry entry = trash.ofInode(top.id);
      long ordinal = entry == null ? 0 : entry.ordinal();
      boolean shortLived =
          entry != null && Trash.isShortLived(top.named().createdMillis, entry.deletedMillis());
      tree.retained.put(
          new Charge(top, origin, kind, ordinal, shortLived, chargedBytes(top, kind)));
    }
  }

  /** Called when the reason for which an inode is kept may have changed. */
  public void recharge(Inode inode) {
    Charge old = tree.retained.of(inode);
    if (old != null) {
      charge(inode, old.origin());
    }
  }

  public Kind kindOf(Inode top) {
    if (top.parent != null) {
      return Kind.SNAPSHOT;
    }
    Trash.Entry entry = trash.ofInode(top.id);
    if (entry != null) {
      return entry.expendable() && holders(top).isEmpty() ? Kind.EXPENDABLE : Kind.TRASH;
    }
    return pendingDeletion.contains(top) && retainedChunks.of(new FileId(top.id)).isEmpty()
        ? Kind.PURGING
        : Kind.OPEN;
  }

  public long chargedBytes(Inode top, Kind kind) {
    return kind == Kind.SNAPSHOT ? tree.ownedBytes(top) : tree.quotaBytes(top);
  }

  public boolean isEvictable(Inode inode) {
    return inode.parent == null && kindOf(inode) == Kind.EXPENDABLE;
  }

  /** Whether this is a removed name of a file, which must not be in the way of its other names. */
  public boolean isExpendableName(Inode entry) {
    return level.has(RuleChange.UNDOABLE_REMOVAL)
        && entry instanceof Inode.Link
        && (isEvictable(entry) || pendingDeletion.contains(entry));
  }

  /** Marks an inode without a parent for purging. */
  public void discard(Inode inode) {
    pendingDeletion.add(inode);
  }

  /** Permanently deletes a trash entry of any kind. */
  public void discard(Trash.Entry entry) {
    trash.remove(entry);
    deleteUnlessHeld(tree.inodes.known(entry.inode()));
  }

  public void deleteUnlessHeld(Inode inode) {
    if (!holdTable.keeps(inode.id)) {
      pendingDeletion.add(inode);
    }
    recharge(inode);
  }

  public Set<SessionId> holders(FileId file) {
    return holdTable.holders(file.value());
  }

  public Set<SessionId> holders(Inode inode) {
    return holdTable.holders(inode.id);
  }

  /** Whether this many chunks or charges are spread over several log entries. */
  public boolean takesSteps(int count) {
    return count > Trash.STEP && level.has(RuleChange.DELETION_IN_STEPS);
  }
}
