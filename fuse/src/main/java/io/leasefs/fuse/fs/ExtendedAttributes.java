package io.leasefs.fuse.fs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.change.NamespaceClient;
import io.leasefs.common.api.MountedPath;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import java.util.List;
import java.util.stream.Stream;

/**
 * The extended attributes that programs see: those named {@code user.*} and, if the mount acts as
 * an administrator, the {@linkplain Xattrs#isPrivileged privileged} ones. The kernel checks who may
 * read or change each of them, but not who may list them.
 */
final class ExtendedAttributes {
  private static final String USER_PREFIX = "user.";

  /** SELinux gives all files of a mount one label. Once refused, {@code ls -l} stops asking. */
  private static final String LABEL = "security.selinux";

  private static final int WRITE_BY_GROUP_OR_OTHERS = 022;

  private final LeaseFs fs;
  private final NamespaceClient namespace;
  private final Lookups lookups;
  private final Owners owners;

  ExtendedAttributes(LeaseFs fs, Lookups lookups, Owners owners) {
    this.fs = fs;
    this.namespace = InternalAccess.namespace(fs);
    this.lookups = lookups;
    this.owners = owners;
  }

  byte[] get(Inode inode, String name) {
    check(name);
    if (name.equals(ClusterFileSystem.LOOKUPS_XATTR)) {
      return Long.toString(fs.cacheStatistics().misses()).getBytes(UTF_8);
    }
    if (name.equals(MountedPath.XATTR)) {
      return new MountedPath(fs.greeting().clusterId(), lookups.status(inode).path()).encode();
    }
    // The kernel asks for this one before writes, when the status is often not cached.
    if (name.equals(Xattrs.CAPABILITY) && !inode.mayHaveCapabilities) {
      throw Errno.ENODATA.exception();
    }
    FileStatus status = lookups.status(inode);
    return status
        .details()
        .xattrs()
        .get(name)
        .filter(_ -> isShown(status, name))
        .orElseThrow(Errno.ENODATA::exception);
  }

  List<String> list(Inode inode, Operations.Caller caller) {
    FileStatus status = lookups.status(inode);
    Stream<String> names =
        status.details().xattrs().names().stream()
            .filter(name -> isShown(status, name) && (caller.uid() == 0 || !Xattrs.isSecret(name)));
    return (owners.seesAcls ? Stream.concat(InodeAcls.namesIn(status.acl()), names) : names)
        .toList();
  }

  void set(Inode inode, String name, byte[] value, Operations.XattrMode mode) {
    check(name);
    if (name.equals(Xattrs.CAPABILITY)) {
      if (!onlyRootMayWrite(lookups.status(inode))) {
        throw Errno.EOPNOTSUPP.exception();
      }
      inode.mayHaveCapabilities = true;
    }
    boolean mayCreate = mode != Operations.XattrMode.REPLACE;
    boolean mayReplace = mode != Operations.XattrMode.CREATE;
    change(
        inode,
        new PathChange.SetXattr(Xattrs.NONE.withApproved(name, value), mayCreate, mayReplace));
  }

  void remove(Inode inode, String name) {
    check(name);
    change(inode, new PathChange.RemoveXattr(name));
  }

  /**
   * Precedes a change of the content or the owner. The kernel removes the capabilities itself only
   * if they are shown, and not for a write that bypasses its page cache.
   */
  void removeCapabilities(Inode inode) {
    if (!inode.mayHaveCapabilities || !owners.mayAssign) {
      return;
    }
    inode.mayHaveCapabilities = false;
    try {
      if (lookups.status(inode).details().xattrs().isApproved(Xattrs.CAPABILITY)) {
        change(inode, new PathChange.RemoveXattr(Xattrs.CAPABILITY));
      }
    } catch (LeaseFsException failure) {
      if (failure.reason() != ErrorReason.NO_SUCH_XATTR) {
        inode.mayHaveCapabilities = true;
        throw failure;
      }
    }
  }

  private void change(Inode inode, PathChange change) {
    Waits.change(namespace.change(inode.id, inode.path, List.of(change)));
  }

  private boolean isShown(FileStatus status, String name) {
    return isServed(name)
        && (!Xattrs.isPrivileged(name) || status.details().xattrs().isApproved(name))
        && (!name.equals(Xattrs.CAPABILITY) || onlyRootMayWrite(status));
  }

  /**
   * The master removes the capabilities when an ordinary user writes, but not when a client with an
   * administrator's rights writes for such a user.
   */
  private boolean onlyRootMayWrite(FileStatus status) {
    return owners.users.idOf(status.owner()) == 0
        && (status.mode() & WRITE_BY_GROUP_OR_OTHERS) == 0;
  }

  private boolean isServed(String name) {
    return name.startsWith(USER_PREFIX)
        || (owners.mayAssign && Xattrs.isPrivileged(name) && !name.equals(LABEL));
  }

  private void check(String name) {
    if (!isServed(name)) {
      throw Errno.EOPNOTSUPP.exception();
    }
  }
}
