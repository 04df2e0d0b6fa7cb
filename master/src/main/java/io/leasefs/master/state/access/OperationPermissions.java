package io.leasefs.master.state.access;

import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.PathChange.Rename.Mode;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.trash.FormerAncestors;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The permission checks for a caller who is not a superuser, following HDFS. They run when a change
 * is applied, with the identity in its log entry, so no other change can come in between. These
 * rules are therefore part of the meaning of logged operations.
 */
public final class OperationPermissions {
  private final FileAccess access;
  private final InodeLookup lookup;

  public OperationPermissions(FileAccess access) {
    this.access = access;
    this.lookup = access.core.lookup;
  }

  /** Requires search permission on the ancestors, and these {@link FileMode} bits on the path. */
  public void checkAccess(FilePath path, int bits) {
    access.check(path, bits);
  }

  public void checkSetQuota(FilePath path) {
    if (!access.isUnrestricted()) {
      throw access.denied(path, "must be an administrator to set a quota");
    }
  }

  public void checkPublish(FilePath from, FilePath to, boolean replace, PublishOptions options) {
    checkRename(from, to, replace);
    if (!options.xattrs().isEmpty()) {
      checkChangeXattrs(from, options.xattrs().names());
    }
  }

  /** Links and sticky directories are writable by all, so only their owner may change them. */
  public void checkChangeXattrs(FilePath path, Set<String> names) {
    Inode inode = access.resolve(path).inode();
    checkXattrNames(path, names);
    if (inode == null || access.owns(inode)) {
      return;
    }
    if (inode.linkTarget().isPresent()
        || (inode instanceof Inode.Directory directory && isStickyForCaller(directory))) {
      throw access.denied(path, "does not own " + access.describe(inode));
    }
    access.require(path, inode, FileMode.WRITE);
  }

  public void checkXattrNames(FilePath path, Set<String> names) {
    if (access.core.level.has(RuleChange.PRIVILEGED_XATTRS)
        && names.stream().anyMatch(Xattrs::isPrivileged)) {
      throw access.denied(
          path, "must be an administrator to change security.* or trusted.* attributes");
    }
  }

  public void checkOwns(FilePath path) {
    Inode inode = access.resolve(path).inode();
    if (inode != null && !access.owns(inode)) {
      throw access.denied(path, "does not own " + access.describe(inode));
    }
  }

  /** In an ACL, one entry must grant both bits. The lookup has accepted any entry for searching. */
  private void checkChangeEntries(FilePath path, Inode.Directory directory) {
    access.require(path, directory, FileMode.WRITE);
    if (!directory.attributes.acl().access().isEmpty()) {
      access.require(path, directory, FileMode.WRITE | FileMode.EXECUTE);
    }
  }

  /** As with Linux's protected_hardlinks, a user cannot pin a file that they may not change. */
  public void checkLink(FilePath path, FilePath existing) {
    Inode file = access.resolve(existing).inode();
    if (file != null && !access.owns(file)) {
      access.require(existing, file, FileMode.READ | FileMode.WRITE);
    }
    checkCreate(path);
  }

  public void checkExchange(FilePath path, FilePath other) {
    checkDeleteEntry(path);
    checkDeleteEntry(other);
  }

  /** The permission for the move includes that to create an entry in its place. */
  public void checkWhiteout(FilePath path, PathChange.Whiteout change) {
    if (change.owner().isPresent() && !access.isUnrestricted()) {
      throw access.denied(path, "must be an administrator to choose the owner");
    }
  }

  public void checkSetTimes(FilePath path) {
    Inode inode = access.resolve(path).inode();
    if (inode != null && !access.owns(inode)) {
      access.require(path, inode, FileMode.WRITE);
    }
  }

  public void checkHold(FilePath path) {
    Inode inode = access.resolve(path).inode();
    if (inode != null) {
      access.checkLocate(new FileId(inode.id));
    }
  }

  /** A file that awaits its purge is found only by its id. */
  public void checkHoldOpen(FilePath path) {
    checkHold(path);
    if (path.parent().isRoot()) {
      path.anchor().ifPresent(access::checkLocate);
    }
  }

  /** A deleted inode has no directory whose permissions could be checked, so it is not found. */
  private FileAccess.Resolved resolveEntry(FilePath path) {
    FileAccess.Resolved found = access.resolve(path);
    var _ = lookup.entryPath(path);
    return found;
  }

  public void checkCreate(FilePath path) {
    checkCreate(path, /* replace= */ false);
  }

  public void checkCreate(FilePath path, boolean replace) {
    FileAccess.Resolved found = resolveEntry(path);
    if (found.inode() == null) {
      checkChangeEntries(path, found.directory());
    } else if (replace) {
      checkDeleteEntry(path);
    }
  }

  /** An unfinished put already has its final mode, which may be read-only. */
  public void checkOpen(FilePath path) {
    Inode inode = access.resolve(path).inode();
    if (inode != null && !(Names.startsHidden(inode.name) && access.owns(inode))) {
      access.require(path, inode, FileMode.WRITE);
    }
  }

  /** A close is accepted even after its session has expired, so the file need not be open. */
  public void checkClose(FileId id, boolean addsContent, Optional<Publication> publication) {
    Inode file = lookup.requireFile(id);
    if (!access.mayOpenForWrite(id) && (addsContent || !access.mayAccess(file, 0))) {
      throw access.denied(id);
    }
    if (publication.isPresent() && lookup.isVisible(file)) {
      Publication to = publication.get();
      checkPublish(lookup.pathOf(file), to.target(), to.replace(), to.options());
    }
  }

  private void checkRename(FilePath from, FilePath to, boolean replace) {
    checkDeleteEntry(from);
    checkCreate(to, replace);
  }

  public void checkRename(FilePath from, PathChange.Rename rename) {
    Mode mode = rename.mode();
    if (mode == Mode.OVERWRITE || mode == Mode.INTO_DIRECTORY) {
      access.check(rename.target(), 0);
    }
    checkRename(
        from, lookup.renameTarget(from, rename), mode == Mode.REPLACE || mode == Mode.OVERWRITE);
  }

  public void checkConcat(Operation.Concat concat) {
    access.check(concat.target(), FileMode.WRITE);
    for (FilePath source : concat.sources()) {
      access.check(source, FileMode.READ);
      checkDeleteEntry(source);
    }
  }

  private void checkDeleteEntry(FilePath path) {
    checkDelete(path, /* recursive= */ false);
  }

  public void checkDelete(FilePath path, boolean recursive) {
    FileAccess.Resolved found = resolveEntry(path);
    Inode inode = found.inode();
    if (inode == null) {
      return;
    }
    checkChangeEntries(path, found.directory());
    if (isStickyForCaller(found.directory())) {
      checkStickyEntry(path, inode);
    }
    if (recursive && inode instanceof Inode.Directory top) {
      FileAccess.forEachDirectory(top, directory -> checkDeleteEntries(path, directory));
    }
  }

  /**
   * An old version whose directory has been moved or deleted also needs the permissions that it
   * had, or else a new directory at that path would give them.
   *
   * @param directory the last one on the way to the key that exists
   */
  public void checkDeleteVersion(FilePath key, Inode.Directory directory, @Nullable Inode version) {
    checkChangeEntries(key, directory);
    if (version == null) {
      return;
    }
    if (isStickyForCaller(directory)) {
      checkStickyEntry(key, version);
    }
    Trash.Entry old = access.core.trash.ofInode(version.id);
    FormerAncestors.Entry former = access.core.deleted.formerAncestors.of(version);
    if (old != null && former != null && former.parent() != directory.id) {
      InodeAttributes then = old.requireKept().directory();
      boolean sticky = (then.mode() & FileMode.STICKY) != 0;
      if (!access.is(then.owner())
          && (!access.permits(then, FileMode.WRITE | FileMode.EXECUTE)
              || (sticky && !access.owns(version)))) {
        throw access.denied(key, "could not delete this version in the directory that it was in");
      }
    }
  }

  public void checkDeleteEntries(FilePath requested, Inode.Directory directory) {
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
          requested, "does not own " + access.describe(entry.named()) + " or its sticky directory");
    }
  }

  public void checkSetAttributes(FilePath path, PathChange.SetAttributes change) {
    if (change.mode().isPresent()) {
      checkOwns(path);
    } else {
      checkSetTimes(path);
    }
  }

  /** Checks the owner and group that a delegation's holder gives to an inode that it creates. */
  public void checkNewOwner(FilePath path, String owner, String group) {
    if (!access.isUnrestricted()
        && !(access.is(owner)
            && (access.isIn(group)
                || group.equals(access.resolve(path).directory().attributes.group())))) {
      throw access.denied(path, "may not create it for " + owner + ":" + group);
    }
  }

  public void checkSetOwner(FilePath path, PathChange.SetOwner change) {
    Inode inode = access.resolve(path).inode();
    if (inode == null) {
      return;
    }
    if (!access.owns(inode)) {
      throw access.denied(path, "does not own " + access.describe(inode));
    }
    if (!change.owner().map(access::is).orElse(true)) {
      throw access.denied(path, "must be an administrator to change the owner");
    }
    String group = change.group().orElse(inode.attributes.group());
    if (!group.equals(inode.attributes.group()) && !access.isIn(group)) {
      throw access.denied(path, "is not in group " + group);
    }
  }
}
