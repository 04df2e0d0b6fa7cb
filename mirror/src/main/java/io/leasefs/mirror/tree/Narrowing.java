package io.leasefs.mirror.tree;

import static io.leasefs.common.model.FileMode.ALL;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.FileStatus;
import java.util.List;

/**
 * Computes the mode that a copy has during a round, while it holds a mix of old and new content.
 *
 * <p>Such a copy may admit only the users whom both snapshots admit. If a file changes from 0644 to
 * 0660, its copy has 0640 in between. Narrowing only takes bits from the mode. The copy keeps its
 * present owner, group and ACL until all content at and below it is final, and meanwhile the mode's
 * group bits limit the entries of the ACL.
 *
 * <p>All directories are narrowed before any content arrives, because a file with hard links can be
 * reached through each of them. A file is narrowed before it is written in place.
 */
final class Narrowing {
  private static final int PERMISSION_BITS = 07777;
  private static final int SPECIAL_BITS = 07000;
  private static final int GROUP_BITS = 070;
  private static final int OTHER_BITS = 07;

  /** The read, write and execute bits that an entry is certain to grant each class of users. */
  private record Rights(int owner, int group, int others) {
    static Rights of(FileStatus entry) {
      int mode = entry.acl().narrow(entry.mode());
      return new Rights((mode >> 6) & ALL, (mode >> 3) & ALL, mode & ALL);
    }

    /** The rights of a user who is not the owner, and may or may not be in the group. */
    int anybodyElse() {
      return group & others;
    }
  }

  private Narrowing() {}

  /** Whether the two entries admit the same users, so that nothing needs to be narrowed. */
  static boolean sameAccess(FileStatus one, FileStatus other) {
    return one.mode() == other.mode()
        && one.acl().access().equals(other.acl().access())
        && sameOwner(one, other)
        && sameGroup(one, other);
  }

  /** The mode that admits only administrators. */
  static int closedMode(FileStatus present) {
    return present.mode() & ~PERMISSION_BITS;
  }

  /** The present mode, without the bits that grant some user more than the wanted entry does. */
  static int narrowedMode(FileStatus present, FileStatus wanted) {
    int allowed =
        allowedSpecialBits(present, wanted)
            | (allowedOwnerRights(present, wanted) << 6)
            | allowedGroupAndOtherBits(present, wanted);
    int mode = closedMode(present) | (present.mode() & allowed);
    return disablesAcl(present, mode) ? mode & ~OTHER_BITS : mode;
  }

  /** The setuid, setgid and sticky bits mean something else with another owner or group. */
  private static int allowedSpecialBits(FileStatus present, FileStatus wanted) {
    boolean sameMeaning = sameOwner(present, wanted) && sameGroup(present, wanted);
    return sameMeaning ? wanted.mode() & SPECIAL_BITS : 0;
  }

  /** What the wanted entry grants the user who is the owner at present. */
  private static int allowedOwnerRights(FileStatus present, FileStatus wanted) {
    if (present.owner().isEmpty()) {
      return ALL; // It belongs to the administrators, so the bits apply to no user.
    }
    Rights rights = Rights.of(wanted);
    return sameOwner(present, wanted) ? rights.owner() : rights.anybodyElse();
  }

  private static int allowedGroupAndOtherBits(FileStatus present, FileStatus wanted) {
    Rights rights = Rights.of(wanted);
    int allowed =
        sameGroup(present, wanted)
            ? bitsWithinWantedAcl(present, wanted)
            : forGroupAndOthers(rights.anybodyElse());
    if (!sameOwner(present, wanted) && !wanted.owner().isEmpty()) {
      // The next owner is still in one of these classes, and will have only the owner's rights.
      allowed &= forGroupAndOthers(rights.owner());
    }
    return allowed;
  }

  /**
   * Tries the present bits of the others and of the group one by one, and keeps each with which the
   * present ACL still grants no more than the wanted one. Both entries must have the same group.
   */
  private static int bitsWithinWantedAcl(FileStatus present, FileStatus wanted) {
    List<AclEntry> limit = wanted.acl().accessOr(wanted.mode());
    int kept = 0;
    for (int bit = 1; bit <= GROUP_BITS; bit <<= 1) {
      int mode = kept | (present.mode() & bit);
      List<AclEntry> granted = present.acl().withMode(mode).accessOr(mode);
      if (Acl.grantsNoMore(granted, limit, ALL)) {
        kept = mode;
      }
    }
    return kept;
  }

  /** Linux ignores an ACL whose mask is empty, and then counts its named users among the others. */
  private static boolean disablesAcl(FileStatus present, int mode) {
    boolean hasAclInForce = !present.acl().access().isEmpty() && (present.mode() & GROUP_BITS) != 0;
    return hasAclInForce && (mode & GROUP_BITS) == 0;
  }

  private static int forGroupAndOthers(int rights) {
    return (rights << 3) | rights;
  }

  private static boolean sameOwner(FileStatus one, FileStatus other) {
    return one.owner().equals(other.owner());
  }

  private static boolean sameGroup(FileStatus one, FileStatus other) {
    return one.group().equals(other.group());
  }
}
