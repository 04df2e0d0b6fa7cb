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
    if (bits == 0) {
      return changes;
    }
    boolean owns = caller.uid() == 0 || caller.uid() == owners.users.idOf(status.owner());
    // chown(-1, -1) also sets no attribute, and the kernel lets anybody call it.
    if (changes.isEmpty()
        && !owns
        && (!openFiles.mayBeWritten(inode.id) || CallingThread.isChangingOwner(thread))) {
      throw Errno.EPERM.exception();
    }
    return changes.withMode(status.mode() & ~bits);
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
