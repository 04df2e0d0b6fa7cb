package io.leasefs.fuse.fs;

import java.util.OptionalInt;

/**
 * The local user and group as which a mount's identity appears, if not as those who mounted.
 *
 * @param seesAcls if false, a file with an ACL appears with a mode that grants nobody more
 */
public record LocalOwner(OptionalInt uid, OptionalInt gid, boolean seesAcls) {
  public static final LocalOwner DEFAULT =
      new LocalOwner(OptionalInt.empty(), OptionalInt.empty(), /* seesAcls= */ true);
}
