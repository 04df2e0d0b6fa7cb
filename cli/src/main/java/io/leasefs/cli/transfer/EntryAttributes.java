package io.leasefs.cli.transfer;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.Xattrs;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The permissions, owner and extended attributes that an entry has, or that a copy is to get.
 *
 * @param owner null if a copy keeps the owner and group that it has or gets anyway
 * @param xattrs only {@linkplain #isCopied those that copies carry}; null if a copy keeps its own
 * @param inherits whether the umask, or the default ACL of its directory, limits a new copy
 */
record EntryAttributes(
    int mode, Acl acl, @Nullable Owner owner, @Nullable Xattrs xattrs, boolean inherits) {
  static final int GROUP_AND_OTHERS = 0077;
  static final int PERMISSIONS = 0777;
  static final int SET_ID = FileMode.SETUID | FileMode.SETGID;
  static final EntryAttributes NONE = exactly(0, Acl.NONE, null, null);

  /** An empty name stands for the cluster's administrators. */
  record Owner(String user, String group) {}

  /** Attributes that no umask and no default ACL limits. */
  static EntryAttributes exactly(
      int mode, Acl acl, @Nullable Owner owner, @Nullable Xattrs xattrs) {
    return new EntryAttributes(mode, acl, owner, xattrs, /* inherits= */ false);
  }

  /** The other names belong to a file system, and a machine assigns SELinux labels by itself. */
  static boolean isCopied(String xattr) {
    return xattr.startsWith("user.")
        || (Xattrs.isPrivileged(xattr) && !xattr.equals("security.selinux"));
  }

  /** The owner of an entry that has been looked up. */
  Owner knownOwner() {
    return Objects.requireNonNull(owner);
  }

  Xattrs xattrsOrNone() {
    return Objects.requireNonNullElse(xattrs, Xattrs.NONE);
  }

  /** A copy with exactly these permissions. */
  EntryAttributes withPermissions(int otherMode, Acl otherAcl) {
    return exactly(otherMode, otherAcl, owner, xattrs);
  }

  EntryAttributes withOwner(@Nullable Owner other) {
    return new EntryAttributes(mode, acl, other, xattrs, inherits);
  }

  /** What an entry has after it has got these attributes. */
  EntryAttributes appliedTo(TreeEntry<?> entry) {
    EntryAttributes present = entry.attributes();
    int bits = inherits ? mode & (present.mode | ~GROUP_AND_OTHERS) : mode;
    // A directory that keeps its group also keeps the bit that passes the group on.
    bits |= entry.isDirectory() && owner == null ? present.mode & FileMode.SETGID : 0;
    return exactly(
        bits,
        inherits ? present.acl.withMode(bits) : acl,
        owner == null ? present.owner : owner,
        xattrs == null ? present.xattrs : xattrs);
  }
}
