package io.leasefs.master.state.snapshot;

import io.leasefs.common.api.Touch;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.snapshot.table.SnapshotTable;
import io.leasefs.master.state.snapshot.table.TreeCopy;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Keeps clients from changing snapshots, and the source of a copy that is being made in slices. */
public final class SnapshotGuard {
  private final Namespace namespace;
  private final SnapshotTable snapshots;

  public SnapshotGuard(Namespace namespace) {
    this.namespace = namespace;
    this.snapshots = namespace.snapshots;
  }

  /** Throws PERMISSION if a snapshot would change. */
  public void checkWritable(List<Touch> touches) {
    if (snapshots.isEmpty()) {
      return;
    }
    for (Touch touch : touches) {
      Inode inode = changedBy(touch);
      if (inode != null && snapshots.isReadOnly(inode)) {
        ErrorReason reason = ErrorReason.READ_ONLY_SNAPSHOT;
        throw switch (touch) {
          case Touch.OfPath named -> reason.at(named.path().text());
          case Touch.OfFile named ->
              new LeaseFsException(
                  ErrorCode.PERMISSION, reason, "file " + named.file() + reason.text());
        };
      }
    }
  }

  /** Throws an error after which clients repeat the request, if a staged source would change. */
  public void checkNotFrozen(List<Touch> touches) {
    TreeCopy staged = snapshots.staged;
    if (staged != null && changes(touches, new FileId(staged.source))) {
      throw paused();
    }
  }

  public void checkNotFrozen(CopyTree copy) {
    TreeCopy staged = snapshots.staged;
    if (staged != null && !staged.isFor(copy) && !copy.kind().isSnapshot()) {
      checkNotFrozen(List.of(new Touch.Replaces(copy.target())));
    }
  }

  /** Whether this file, or anything in this directory, is touched. */
  boolean changes(List<Touch> touches, FileId tree) {
    Inode top = namespace.lookup.find(tree);
    return top != null
        && touches.stream()
            .map(this::changedBy)
            .anyMatch(one -> one != null && namespace.tree.links.isWithin(one, top));
  }

  public static LeaseFsException paused() {
    return new LeaseFsException(
        ErrorCode.TIMED_OUT, "changes are paused while a snapshot or clone is taken");
  }

  /** The inode that is touched, or else the last ancestor of its path that exists. */
  private @Nullable Inode changedBy(Touch touch) {
    return switch (touch) {
      case Touch.OfFile named -> namespace.lookup.find(named.file());
      case Touch.OfPath named -> nearest(named.path());
    };
  }

  private Inode nearest(FilePath path) {
    FilePath existing = path;
    Inode inode = namespace.lookup.tryFind(existing);
    while (inode == null) {
      existing = existing.parent();
      inode = namespace.lookup.tryFind(existing);
    }
    return inode;
  }
}
