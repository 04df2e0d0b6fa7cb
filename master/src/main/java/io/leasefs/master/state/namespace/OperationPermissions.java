package io.leasefs.master.state.namespace;

import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RenameMode;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.namespace.FileEntry.Place;
import java.util.Optional;

/**
 * The permissions that each change needs, following HDFS. They are checked when the change is
 * applied, with the identity in its log entry, so no other change can come in between. These rules
 * are therefore part of the meaning of logged operations.
 */
public final class OperationPermissions {
  private final Namespace namespace;
  private final FileAccess access;

  public OperationPermissions(Namespace namespace, FileAccess access) {
    this.namespace = namespace;
    this.access = access;
  }

  /** The switch has no default, so that every new operation needs a rule. */
  public void check(Operation.FileOperation operation) {
    if (access.isUnrestricted()) {
      return;
    }
    switch (operation) {
      case Operation.CreateFile o -> checkCreate(o.path(), false);
      case Operation.Mkdir o -> checkCreate(o.path(), false);
      case Operation.Restore o -> checkCreate(o.path(), false);
      case Operation.OpenForWrite o -> checkOpen(o.path());
      case Operation.CloseFile o -> checkClose(o.file(), false, o.publication());
      case Operation.Rename o -> checkRename(o.from(), o.to(), o.replace());
      case Operation.Move o -> checkMove(o);
      case Operation.OpenExclusive o -> checkOpen(o.path());
      case Operation.RecoverLease o -> access.check(o.path(), FileMode.WRITE);
      case Operation.Concat o -> checkConcat(o);
      case Operation.Delete o -> checkDelete(o.path(), o.recursive());
      case Operation.SetAttributes o -> checkSetAttributes(o);
      case Operation.SetOwner o -> checkSetOwner(o);
      case Operation.ChangePath o -> checkChangePath(o.path(), o.change());
      case Operation.SetQuota o ->
          throw access.denied(o.path(), "must be an administrator to set a quota");
      // These fail unless the file is open in the caller's session.
      case Operation.AddChunk _, Operation.Truncate _ -> {}
    }
  }

  public void check(SmallFiles.Change change) {
    if (access.isUnrestricted()) {
      return;
    }
    switch (change) {
      case SmallFiles.Create create -> {
        checkCreate(create.path(), create.overwrite());
        if (create.overwrite()) {
          access.check(create.path(), FileMode.WRITE);
        }
      }
      case SmallFiles.Put put -> checkCreate(put.file().path(), put.replace());
      case SmallFiles.Close close ->
          checkClose(close.file(), close.content().isPresent(), close.publication());
    }
  }

  private void checkChangePath(FilePath path, PathChange change) {
    switch (change) {
      case PathChange.SetXattr _, PathChange.RemoveXattr _ -> checkChangeXattrs(path);
      case PathChange.CreateSymlink _ -> checkCreate(path, false);
      case PathChange.Hold hold -> {
        if (hold.held()) {
          checkHold(path);
        }
      }
      case PathChange.Publish publish -> {
        checkRename(path, publish.target(), publish.replace());
        if (!publish.options().xattrs().isEmpty()) {
          checkChangeXattrs(path);
        }
      }
    }
  }

  /** Links and sticky directories are writable by all, so only their owner may change them. */
  private void checkChangeXattrs(FilePath path) {
    Inode inode = access.resolve(path).inode();
    if (inode == null || access.owns(inode)) {
      return;
    }
    if (inode.linkTarget().isPresent()
        || (inode instanceof Inode.Directory directory && isStickyForCaller(directory))) {
      throw access.denied(path, "does not own " + access.describe(inode));
    }
    access.require(path, inode, FileMode.WRITE);
  }

  private void checkHold(FilePath path) {
    Inode inode = access.resolve(path).inode();
    if (inode != null) {
      access.checkLocate(new FileId(inode.id));
    }
  }

  /** A deleted inode has no directory whose permissions could be checked, so it is not found. */
  private FileAccess.Resolved resolveEntry(FilePath path) {
    FileAccess.Resolved found = access.resolve(path);
    var _ = namespace.entryPath(path);
    return found;
  }

  void checkCreate(FilePath path, boolean replace) {
    FileAccess.Resolved found = resolveEntry(path);
    if (found.inode() == null) {
      access.require(path, found.directory(), FileMode.WRITE);
    } else if (replace) {
      checkDelete(path, false);
    }
  }

  /** An unfinished put already has its final mode, which may be read-only. */
  private void checkOpen(FilePath path) {
    Inode inode = access.resolve(path).inode();
    if (inode != null && !(Namespace.startsHidden(inode.name) && access.owns(inode))) {
      access.require(path, inode, FileMode.WRITE);
    }
  }

  /** A close is accepted even after its session has expired, so the file need not be open. */
  private void checkClose(FileId id, boolean addsContent, Optional<Publication> publication) {
    Inode file = namespace.requireFile(id);
    if (!access.mayOpenForWrite(id) && (addsContent || !access.mayAccess(file, 0))) {
      throw access.denied(id);
    }
    if (publication.isPresent() && namespace.placeOf(file) == Place.VISIBLE) {
      checkRename(namespace.pathOf(file), publication.get().target(), publication.get().replace());
      if (!publication.get().options().xattrs().isEmpty()) {
        checkChangeXattrs(namespace.pathOf(file));
      }
    }
  }

  private void checkRename(FilePath from, FilePath to, boolean replace) {
    checkDelete(from, false);
    checkCreate(to, replace);
  }

  private void checkMove(Operation.Move move) {
    access.check(move.to(), 0);
    checkRename(
        move.from(),
        namespace.moveTarget(move.from(), move.to(), move.mode()),
        move.mode() == RenameMode.OVERWRITE);
  }

  private void checkConcat(Operation.Concat concat) {
    access.check(concat.target(), FileMode.WRITE);
    for (FilePath source : concat.sources()) {
      access.check(source, FileMode.READ);
      checkDelete(source, false);
    }
  }

  void checkDelete(FilePath path, boolean recursive) {
    FileAccess.Resolved found = resolveEntry(path);
    Inode inode = found.inode();
    if (inode == null) {
      return;
    }
    access.require(path, found.directory(), FileMode.WRITE);
    if (isStickyForCaller(found.directory())) {
      checkStickyEntry(path, inode);
    }
    if (recursive && inode instanceof Inode.Directory top) {
      FileAccess.forEachDirectory(top, directory -> checkDeleteEntries(path, directory));
    }
  }

  void checkDeleteEntries(FilePath requested, Inode.Directory directory) {
    if (directory.children.size() > 0) {
      access.require(requested, directory, FileMode.ALL);
    }
    if (isStickyForCaller(directory)) {
      directory.children.forEach(entry -> checkStickyEntry(requested, entry));
    }
  }

  private boolean isStickyForCaller(Inode.Directory directory) {
    return (directory.modeBits() & FileMode.STICKY) != 0 && !access.owns(directory);
  }

  private void checkStickyEntry(FilePath requested, Inode entry) {
    if (!access.owns(entry)) {
      throw access.denied(
          requested, "does not own " + access.describe(entry) + " or its sticky directory");
    }
  }

  private void checkSetAttributes(Operation.SetAttributes operation) {
    Inode inode = access.resolve(operation.path()).inode();
    if (inode == null || access.owns(inode)) {
      return;
    }
    if (operation.mode().isPresent()) {
      throw access.denied(operation.path(), "does not own " + access.describe(inode));
    }
    access.require(operation.path(), inode, FileMode.WRITE);
  }

  private void checkSetOwner(Operation.SetOwner operation) {
    FilePath path = operation.path();
    Inode inode = access.resolve(path).inode();
    if (inode == null) {
      return;
    }
    if (!access.owns(inode)) {
      throw access.denied(path, "does not own " + access.describe(inode));
    }
    if (!operation.owner().map(access::is).orElse(true)) {
      throw access.denied(path, "must be an administrator to change the owner");
    }
    String group = operation.group().orElse(inode.attributes.group());
    if (!group.equals(inode.attributes.group()) && !access.isIn(group)) {
      throw access.denied(path, "is not in group " + group);
    }
  }
}
