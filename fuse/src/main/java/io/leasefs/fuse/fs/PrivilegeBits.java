package io.leasefs.fuse.fs;

import static io.leasefs.fuse.fs.Owners.SETGID;

import io.leasefs.client.blocking.Waits;
import io.leasefs.client.change.NamespaceClient;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.CallingThread;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Removes a file's setuid and setgid bits where a local file system would. The mount takes this
 * task from the kernel, which would otherwise send an extra request before each write and change of
 * owner.
 *
 * <p>The kernel marks the writes, truncations and changes of owner that must remove the bits.
 * Before other changes of the content, it sends a request to set no attribute.
 *
 * <p>The setgid bit of a file that its group cannot execute is a special case. It is removed only
 * when a user outside the group changes the file's content or owner.
 */
final class PrivilegeBits {
  private static final int SETUID = 04000;
  private static final int GROUP_EXECUTE = 010;

  /** Where overlayfs makes a copy if it cannot use O_TMPFILE. */
  private static final Pattern OVERLAY_TEMPORARY = Pattern.compile(".*/(work|index)/#[0-9a-f]+");

  private final NamespaceClient namespace;
  private final Lookups lookups;
  private final AttributeLeases leases;
  private final Owners owners;
  private final OpenFileTable openFiles;

  PrivilegeBits(
      NamespaceClient namespace,
      Lookups lookups,
      AttributeLeases leases,
      Owners owners,
      OpenFileTable openFiles) {
    this.namespace = namespace;
    this.lookups = lookups;
    this.leases = leases;
    this.owners = owners;
    this.openFiles = openFiles;
  }

  /** Precedes an unprivileged thread's write. */
  void beforeWrite(Inode inode, int thread) {
    int bits = privilegesOf(inode.shownMode);
    if (bits != 0) {
      remove(inode, bits);
    }
    if (losesUnusedSetgid(inode, thread)) {
      removeUnusedSetgid(inode);
    }
  }

  /** See {@link Operations#withoutPrivileges}. */
  Operations.Changes removedBy(
      Inode inode, Operations.Changes changes, Operations.Caller caller, int thread) {
    boolean ordinaryTruncation =
        changes.lengthBytes().isPresent() && privilegesOf(inode.shownMode) == 0;
    if (inode.isDirectory || changes.mode().isPresent() || ordinaryTruncation) {
      return changes;
    }
    FileStatus status = lookups.status(inode);
    int bits = privilegesOf(status.mode());
    boolean isOwner = caller.uid() == owners.users.idOf(status.owner());
    if (isOwner && isCopyUp(inode, changes, thread)) {
      return changes;
    }
    // chown(-1, -1) also sets no attribute, and the kernel lets anybody call it.
    if (changes.isEmpty()
        && !isOwner
        && caller.uid() != 0
        && (bits != 0 || losesUnusedSetgid(inode, thread))
        && (!openFiles.mayBeWritten(inode.id) || CallingThread.isChangingOwner(thread))) {
      throw Errno.EPERM.exception();
    }
    return bits == 0 ? changes : changes.withMode(status.mode() & ~bits);
  }

  /**
   * Whether overlayfs is giving its temporary copy of a lower file the original's owner. That must
   * keep the privileges, which the copy already has, but FUSE reports it as it does a call of
   * {@code chown}.
   */
  static boolean isCopyUp(Inode inode, Operations.Changes changes, int thread) {
    return mayBeCopy(inode)
        && changes.uid().isPresent()
        && changes.gid().isPresent()
        && !CallingThread.isChangingOwner(thread);
  }

  static boolean mayBeCopy(Inode inode) {
    return (inode.createdUnnamed && inode.isUnlinked())
        || OVERLAY_TEMPORARY.matcher(inode.path.text()).matches();
  }

  private static int privilegesOf(int mode) {
    return mode & ((mode & GROUP_EXECUTE) == 0 ? SETUID : SETUID | SETGID);
  }

  /** Precedes a change of attributes, and returns the change to make. */
  Operations.Changes beforeChange(Inode inode, Operations.Changes changes, int thread) {
    if (changes.setsOnlyTimes() || !losesUnusedSetgid(inode, thread)) {
      return changes;
    }
    if (changes.mode().isPresent()) {
      return changes.withMode(changes.mode().getAsInt() & ~SETGID);
    }
    removeUnusedSetgid(inode);
    return changes;
  }

  private boolean losesUnusedSetgid(Inode inode, int thread) {
    if ((inode.shownMode & (SETGID | GROUP_EXECUTE)) != SETGID) {
      return false;
    }
    FileStatus status = lookups.status(inode);
    return !status.isDirectory()
        && !CallingThread.mayKeepSetgid(thread, owners.groups.idOf(status.group()));
  }

  /** This bit grants nothing, so a user who may not change the mode can write nevertheless. */
  private void removeUnusedSetgid(Inode inode) {
    Tolerated.run(() -> remove(inode, SETGID), ErrorCode.PERMISSION);
  }

  private void remove(Inode inode, int bits) {
    int mode = lookups.status(inode).mode() & ~bits;
    var change =
        new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty());
    inode.shownMode = Waits.change(namespace.change(inode.id, inode.path, List.of(change))).mode();
    leases.revoke(inode);
  }
}
