package io.leasefs.client.history;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import java.util.List;

/**
 * What an existing directory gets back of its former mode, ACL and group. Nobody but its owner
 * gains a right, which would also apply to what stays in the directory.
 */
record FormerAccess(int mode, Acl acl, String group) {
  static FormerAccess of(FileStatus wanted, FileStatus existing) {
    return wanted.acl().isEmpty() && existing.acl().isEmpty()
        ? ofModes(wanted, existing)
        : ofAcls(wanted, existing);
  }

  boolean isThatOf(FileStatus status) {
    return mode == status.mode() && acl.equals(status.acl()) && group.equals(status.group());
  }

  private static FormerAccess ofModes(FileStatus wanted, FileStatus existing) {
    int mode = wanted.mode() & (existing.mode() | ~StepPlanner.GROUP_AND_OTHERS);
    boolean groupMatters = (((mode >> 3) ^ mode) & 07) != 0;
    String group = groupMatters ? existing.group() : wanted.group();
    if (!group.equals(wanted.group())) {
      mode &= ~070 | (mode << 3);
    }
    return new FormerAccess(mode, Acl.NONE, group);
  }

  /** Either adding or removing a default ACL could open future entries, so neither is done. */
  private static FormerAccess ofAcls(FileStatus wanted, FileStatus existing) {
    boolean sameGroup = wanted.group().equals(existing.group());
    List<AclEntry> defaults = existing.acl().defaults();
    if (!defaults.isEmpty() && !wanted.acl().defaults().isEmpty()) {
      defaults = limited(wanted.acl().defaults(), defaults, sameGroup);
    }
    List<AclEntry> then = wanted.acl().accessOr(wanted.mode());
    List<AclEntry> now = existing.acl().accessOr(existing.mode());
    Acl acl = new Acl(limited(then, now, sameGroup), defaults);
    return new FormerAccess(acl.applyTo(wanted.mode()), acl.stored(), existing.group());
  }

  /** The former list, or if that grants more, the present one without the rights that are new. */
  private static List<AclEntry> limited(
      List<AclEntry> then, List<AclEntry> now, boolean sameGroup) {
    if (sameGroup && Acl.grantsNoMore(then, now, FileMode.ALL)) {
      return then;
    }
    return now.stream().map(entry -> limited(entry, then, sameGroup)).toList();
  }

  private static AclEntry limited(AclEntry entry, List<AclEntry> then, boolean sameGroup) {
    if (entry.kind() == Kind.MASK) {
      return entry;
    }
    int former = Acl.effectiveFor(then, entry);
    if (entry.kind() == Kind.OWNING_GROUP && !sameGroup) {
      former &= Acl.effectiveFor(then, new AclEntry(Kind.OTHER, 0));
    }
    return entry.withPermissions(
        entry.kind() == Kind.OWNER ? former : former & entry.permissions());
  }
}
