package io.leasefs.master.state.access;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.Xattrs;
import io.leasefs.common.security.Identity;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The effects that keep users from gaining anything by {@linkplain Xattrs#isPrivileged privileged}
 * attributes. {@link OperationPermissions} keeps them from changing these.
 */
public final class PrivilegedXattrs {
  private final CoreTables core;

  public PrivilegedXattrs(CoreTables core) {
    this.core = core;
  }

  /** What is stored of the attributes in a change. At a lower level, anyone could approve them. */
  public Xattrs admitted(Xattrs added) {
    return core.level.has(RuleChange.PRIVILEGED_XATTRS) ? added : added.withoutApprovals();
  }

  /** The attributes that a caller with read permission sees. */
  public Xattrs visible(Inode inode, boolean superuser) {
    return superuser || !core.level.has(RuleChange.PRIVILEGED_XATTRS)
        ? inode.xattrs()
        : inode.xattrs().filter(name -> !Xattrs.isSecret(name));
  }

  /** The master does not see writes, so a capability must wait for other users' writers. */
  public void checkNoOtherWriter(
      FilePath path,
      Inode inode,
      Xattrs added,
      String user,
      Function<SessionId, Optional<String>> sessionOwners) {
    if (admitted(added).isApproved(Xattrs.CAPABILITY)
        && core.writers.openings(new FileId(inode.id)).stream()
            .anyMatch(one -> !sessionOwners.apply(one.session()).orElse(user).equals(user))) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.FILE_IN_USE,
          "another user has it open for writing; set its capabilities once it is closed");
    }
  }

  /** Call when the caller opens a file for writing or changes its content. */
  public void beforeWrite(Inode.File file, Optional<Identity> caller) {
    remove(file, caller, Xattrs.CAPABILITY::equals);
  }

  /** Call for a new inode that the caller has made by a clone or a restore. */
  public void afterCopy(Inode copy, Optional<Identity> caller) {
    remove(copy, caller, Xattrs::isPrivileged);
  }

  private void remove(Inode inode, Optional<Identity> caller, Predicate<String> names) {
    if (!inode.xattrs().isEmpty()
        && !caller.map(Identity::isSuperuser).orElse(true)
        && core.level.has(RuleChange.PRIVILEGED_XATTRS)
        && inode.xattrs().names().stream().anyMatch(names)) {
      core.inodes.setXattrs(inode, inode.xattrs().filter(names.negate()));
    }
  }
}
