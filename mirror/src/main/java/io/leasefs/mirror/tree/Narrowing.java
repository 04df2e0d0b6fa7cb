package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static io.leasefs.client.edge.Futures.tolerate;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the modes that entries have while they hold a mix of two snapshots.
 *
 * <p>All directories are narrowed before any content arrives, because a file with hard links can be
 * reached through each of them. A file is narrowed before it is written in place. Every entry gets
 * its final owner, mode and ACL when all content at and below it is final. Until then it keeps the
 * entries of its ACL, and the mode's group bits limit them.
 */
final class Narrowing {
  private static final int PERMISSION_BITS = 07777;
  private static final int SPECIAL_BITS = 07000;
  private static final int GROUP_BITS = 070;
  private static final int ALL = 7;

  /** Repeats three bits for the group and for others. */
  private static final int BOTH_CLASSES = 011;

  private Narrowing() {}

  static boolean sameAccess(FileStatus one, FileStatus other) {
    return one.mode() == other.mode()
        && one.acl().access().equals(other.acl().access())
        && one.owner().equals(other.owner())
        && one.group().equals(other.group());
  }

  /** The mode that admits only administrators. */
  static int closed(FileStatus present) {
    return present.mode() & ~PERMISSION_BITS;
  }

  /** The mode that, with the present owner, group and ACL, admits only users whom both admit. */
  static int common(FileStatus present, FileStatus wanted) {
    boolean sameOwner = present.owner().equals(wanted.owner());
    boolean sameGroup = present.group().equals(wanted.group());
    int plain = wanted.acl().narrow(wanted.mode());
    int owner = plain >> 6 & ALL;
    int group = plain >> 3 & ALL;
    int others = plain & ALL;
    // Only the first class that matches a user counts, and an empty owner is no user.
    int asOwner = present.owner().isEmpty() ? ALL : sameOwner ? owner : group & others;
    int asNewOwner = sameOwner || wanted.owner().isEmpty() ? ALL : owner;
    int shared = sameGroup ? sharedBits(present, wanted) : (group & others) * BOTH_CLASSES;
    int special = sameOwner && sameGroup ? wanted.mode() & SPECIAL_BITS : 0;
    int mode =
        present.mode()
            & (~PERMISSION_BITS | special | asOwner << 6 | (shared & (asNewOwner * BOTH_CLASSES)));
    // Linux ignores an ACL whose mask is empty, and then counts its named users among the others.
    boolean emptiesMask = (mode & GROUP_BITS) == 0 && (present.mode() & GROUP_BITS) != 0;
    return emptiesMask && !present.acl().access().isEmpty() ? mode & ~ALL : mode;
  }

  /** The bits for the group class and for others that can stay, if the group stays the same. */
  private static int sharedBits(FileStatus present, FileStatus wanted) {
    List<AclEntry> limit = wanted.acl().accessOr(wanted.mode());
    int kept = 0;
    for (int bit = 1; bit <= GROUP_BITS; bit <<= 1) {
      int mode = kept | (present.mode() & bit);
      if (Acl.grantsNoMore(present.acl().withMode(mode).accessOr(mode), limit, ALL)) {
        kept = mode;
      }
    }
    return kept;
  }

  /** The status that the entry would have after a chmod. */
  static FileStatus withMode(FileStatus entry, int mode) {
    return new FileStatus(
        entry.path(),
        entry.id(),
        entry.isDirectory(),
        entry.lengthBytes(),
        entry.replication(),
        entry.chunkBytes(),
        entry.durability(),
        mode,
        entry.modifiedMillis(),
        entry.createdMillis(),
        entry.openWriters(),
        entry.chunkCount(),
        entry.owner(),
        entry.group(),
        entry.lengthIncomplete(),
        entry.details().withAcl(entry.acl().withMode(mode)));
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
