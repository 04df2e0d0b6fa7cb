package io.leasefs.fuse.fs;

import static io.leasefs.server.linux.AclAttribute.ACCESS;
import static io.leasefs.server.linux.AclAttribute.DEFAULT;

import io.leasefs.client.blocking.Waits;
import io.leasefs.client.change.NamespaceClient;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.Errno;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads and changes ACLs, which the kernel passes as two extended attributes. */
final class InodeAcls {

  private final NamespaceClient namespace;
  private final Lookups lookups;
  private final AttributeLeases leases;

  private final AclFormat format;
  private final boolean hidden;

  InodeAcls(NamespaceClient namespace, Lookups lookups, AttributeLeases leases, Owners owners) {
    this.namespace = namespace;
    this.lookups = lookups;
    this.leases = leases;

    this.hidden = !owners.seesAcls;
    this.format = new AclFormat(owners.users, owners.groups);
  }

  static boolean isAcl(String name) {
    return name.equals(ACCESS) || name.equals(DEFAULT);
  }

  static Stream<String> namesIn(Acl acl) {
    return Stream.of(ACCESS, DEFAULT).filter(name -> !entries(acl, name).isEmpty());
  }

  private static List<AclEntry> entries(Acl acl, String name) {
    return name.equals(ACCESS) ? acl.access() : acl.defaults();
  }

  /** Any error but ENODATA would fail the kernel's check of access. */
  byte[] get(Inode inode, String name) {
    Acl acl = hidden ? Acl.NONE : inode.acl.ifFetchedForThisCheck().orElseGet(() -> fetch(inode));
    List<AclEntry> entries = entries(acl, name);
    if (entries.isEmpty()) {
      throw Errno.ENODATA.exception();
    }
    return format.encode(name.equals(ACCESS) ? format.narrowed(entries) : entries);
  }

  /** The grant has the kernel's copy invalidated when the lease ends. */
  private Acl fetch(Inode inode) {
    inode.confirmed = true;
    FileStatus status = lookups.status(inode);
    var _ = leases.grant(inode, status, Duration.ZERO);
    record(inode, status);
    return status.acl();
  }

  /** As on a local file system, the mode stays, and it is no error if there is no such ACL. */
  void remove(Inode inode, String name) {
    set(inode, name, new byte[0], /* clearSetgid= */ false);
  }

  /** A value without entries removes the ACL. */
  void set(Inode inode, String name, byte[] value, boolean clearSetgid) {
    FileStatus status = lookups.status(inode);
    if (hidden || status.isSymlink()) {
      throw Errno.EOPNOTSUPP.exception();
    }
    List<AclEntry> old = entries(status.acl(), name);
    List<AclEntry> entries = format.decode(value, old);
    if (entries.isEmpty() && old.isEmpty()) {
      return;
    }
    if (name.equals(DEFAULT)) {
      if (!status.isDirectory()) {
        throw Errno.EACCES.exception();
      }

      change(inode, List.of(new PathChange.SetAcl(Optional.empty(), Optional.of(entries))));
    } else {
      setAccess(
          inode, status, entries.isEmpty() ? Acl.entriesOf(status.mode()) : entries, clearSetgid);
    }
  }

  /** {@code cp -a} sets every file's mode in this way, which needs no change of an ACL. */
  private void setAccess(
      Inode inode, FileStatus status, List<AclEntry> entries, boolean clearSetgid) {
    Acl wanted = Acl.NONE.withAccess(entries);
    boolean onlyMode = wanted.stored().isEmpty() && status.acl().access().isEmpty();
    int mode = clearSetgid ? status.mode() & ~Owners.SETGID : status.mode();
    List<PathChange> steps = new ArrayList<>();
    if (onlyMode || mode != status.mode()) {
      Optional<Integer> newMode = Optional.of(wanted.applyTo(mode));
      steps.add(new PathChange.SetAttributes(Optional.empty(), newMode, Optional.empty()));
    }
    if (!onlyMode) {

      steps.add(new PathChange.SetAcl(Optional.of(entries), Optional.empty()));
    }
    change(inode, steps);
  }

  /** A kernel that does not enforce ACLs does not expect them to change the mode. */
  private void change(Inode inode, List<PathChange> steps) {
    FileStatus changed = Waits.change(namespace.change(inode.id, inode.path, steps));
    inode.shownMode = changed.mode();
    record(inode, changed);
    leases.revoke(inode);
  }

  /** The kernel does not get these attributes, so the next call must not rely on them. */
  private static void record(Inode inode, FileStatus status) {
    inode.acl.recordUnsent(status.acl(), System.nanoTime());
  }
}
