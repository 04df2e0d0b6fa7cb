package io.leasefs.mirror.tree;

import static io.leasefs.mirror.tree.Steps.done;
import static io.leasefs.mirror.tree.Steps.tolerate;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the modes that entries have while they hold a mix of two snapshots.
 *
 * <p>All directories are narrowed before any content arrives, because a file with hard links can be
 * reached through each of them. A file is narrowed before it is written in place. Every entry gets
 * its final owner and mode when all content at and below it is final.
 */
final class Narrowing {
  private static final int PERMISSION_BITS = 07777;
  private static final int SPECIAL_BITS = 07000;
  private static final int ALL = 7;

  private Narrowing() {}

  static boolean sameAccess(FileStatus one, FileStatus other) {
    return one.mode() == other.mode()
        && one.owner().equals(other.owner())
        && one.group().equals(other.group());
  }

  /** The mode that admits only administrators. */
  static int closed(FileStatus present) {
    return present.mode() & ~PERMISSION_BITS;
  }

  /** The mode that, with the present owner and group, admits only users whom both admit. */
  static int common(FileStatus present, FileStatus wanted) {
    int owner = wanted.mode() >> 6 & ALL;
    int group = wanted.mode() >> 3 & ALL;
    int others = wanted.mode() & ALL;
    boolean sameOwner = present.owner().equals(wanted.owner());
    boolean sameGroup = present.group().equals(wanted.group());
    // Only the first class that matches a user counts, and an empty owner is no user.
    int asOwner = present.owner().isEmpty() ? ALL : sameOwner ? owner : group & others;
    int asNewOwner = sameOwner || wanted.owner().isEmpty() ? ALL : owner;
    int asGroup = asNewOwner & (sameGroup ? group : group & others);
    int asOthers = asNewOwner & (sameGroup ? others : group & others);
    int special = sameOwner && sameGroup ? wanted.mode() & SPECIAL_BITS : 0;
    return present.mode() & (~PERMISSION_BITS | special | asOwner << 6 | asGroup << 3 | asOthers);
  }

  static PathChange change(int mode) {
    return new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty());
  }

  /** Gives the entry at the path a mode, unless it has that already or has gone. */
  static CompletableFuture<Void> apply(
      ClusterCalls target, FilePath path, FileStatus present, int mode) {
    return mode == present.mode()
        ? done()
        : tolerate(target.apply(path, change(mode)), ErrorCode.NOT_FOUND).thenAccept(_ -> {});
  }
}
