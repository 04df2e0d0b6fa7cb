package io.leasefs.fuse.fs;

import java.util.OptionalInt;

/** The local user and group as which a mount's identity appears, if not as those who mounted. */
public record LocalOwner(OptionalInt uid, OptionalInt gid) {
  public static final LocalOwner DEFAULT = new LocalOwner(OptionalInt.empty(), OptionalInt.empty());
}
