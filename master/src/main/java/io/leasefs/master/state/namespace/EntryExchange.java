package io.leasefs.master.state.namespace;

import io.leasefs.common.api.FileChange.Cause;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.Names;
import java.util.Objects;

/** Exchanges two directory entries in one step. A rejection has changed nothing. */
public final class EntryExchange {
  private EntryExchange() {}

  /** Returns the entry that is at the first path afterwards. */
  public static Inode apply(
      Namespace namespace, FilePath path, FilePath otherPath, long wallMillis) {
    FilePath here = namespace.lookup.entryPath(path);
    FilePath there = namespace.lookup.entryPath(otherPath);
    Inode one = namespace.lookup.requireEntry(here);
    Inode other = namespace.lookup.requireEntry(there);
    if (one.named() == other.named()) {
      return one;
    }
    if (one.isWithin(other) || other.isWithin(one)) {
      throw LeaseFsException.at(
          here.text(),
          ErrorCode.INVALID_ARGUMENT,
          "cannot be exchanged with " + there + ", because one contains the other");
    }
    namespace.versions.checkMove(one, here, there);
    namespace.versions.checkMove(other, there, here);
    checkMove(namespace, one, other, there);
    checkMove(namespace, other, one, here);
    Inode.Directory parent = namespace.tree.detach(one, wallMillis);
    Inode.Directory otherParent = namespace.tree.detach(other, wallMillis);
    namespace.changes.because(
        Cause.EXCHANGE,
        () -> {
          place(namespace, one, otherParent, there, wallMillis);
          place(namespace, other, parent, here, wallMillis);
        });
    namespace.versions.exchanged(one, here, other, there, wallMillis);
    return other;
  }

  private static void checkMove(Namespace namespace, Inode moved, Inode replaced, FilePath to) {
    Names.checkNotReserved(to.name());
    if (moved instanceof Inode.Directory directory
        && !InodeTree.pathsFit(directory, Names.bytes(to.text()).length)) {
      throw InodeTree.tooLong(to);
    }
    namespace.writers.checkReplace(to, replaced.named().id, moved.named().id);
    namespace.quotas.checkMove(moved, 0, Objects.requireNonNull(replaced.parent), replaced);
  }

  private static void place(
      Namespace namespace, Inode entry, Inode.Directory parent, FilePath path, long wallMillis) {
    namespace.edit(entry).name = Names.bytes(path.name());
    namespace.edit(entry.named()).changedMillis = wallMillis;
    namespace.tree.attach(parent, entry, wallMillis);
  }
}
