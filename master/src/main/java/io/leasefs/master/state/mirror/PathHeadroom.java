package io.leasefs.master.state.mirror;

import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.function.IntPredicate;

/**
 * Keeps the paths in a mirror's source short enough for the snapshots of both sides, and those
 * below a snapshot schedule short enough for its snapshots. Otherwise one path of any user would
 * stop the mirror or the schedule.
 */
final class PathHeadroom {
  /** Enough for the name of a snapshot, and for the mirror's working directory within it. */
  private static final int RESERVED_BYTES = 128;

  /** No more than a schedule needs, so that the working directory of a mirror fits below one. */
  private static final int SCHEDULE_BYTES = "/.snapshot/auto-20270101T000000Z".length();

  private final Namespace namespace;
  private final MirrorTable mirrors;

  PathHeadroom(Namespace namespace, MirrorTable mirrors) {
    this.namespace = namespace;
    this.mirrors = mirrors;
  }

  void checkNew(FilePath path) {
    checkTree(path, _ -> true);
  }

  void checkMove(FilePath path, PathChange change) {
    if (!mirrors.all().isEmpty() || guardsSchedules()) {
      namespace.lookup.forEachMove(path, change, this::checkMove);
    }
  }

  /** A tree takes its own schedules along. */
  private void checkMove(FilePath from, FilePath to) {
    checkArrival(from, to);
    if (guardsSchedules() && namespace.lookup.findOrNull(from) instanceof Inode.Directory top) {
      int toBytes = bytes(namespace.lookup.canonical(to));
      if (toBytes > bytes(namespace.lookup.canonical(from))
          && !fits(
              toBytes + SCHEDULE_BYTES, needed -> InodeTree.pathsFit(top, needed, Inode::isListed))
          && namespace.schedules.isSetWithin(top)) {
        throw tooLong(from, "is or contains a directory with a snapshot schedule", SCHEDULE_BYTES);
      }
    }
  }

  /** Checks a file or tree that is about to be moved or cloned. */
  void checkArrival(FilePath from, FilePath to) {
    checkTree(
        to,
        bytes ->
            !(namespace.lookup.findOrNull(from) instanceof Inode.Directory top)
                || InodeTree.pathsFit(top, bytes, Inode::isListed));
  }

  private void checkTree(FilePath requested, IntPredicate entriesFit) {
    for (MirrorEntry mirror : mirrors.all()) {
      FilePath path = namespace.lookup.canonical(requested);
      if (mirror.role() == Role.SOURCE && path.isWithin(mirror.directory())) {
        int longerOnStandby =
            bytes(mirror.pairing().peer().directory()) - bytes(mirror.directory());
        int reserved = RESERVED_BYTES + Math.max(0, longerOnStandby);
        if (!fits(bytes(path) + reserved, entriesFit)) {
          throw tooLong(mirror.directory(), "is mirrored", reserved);
        }
      }
    }
    if (guardsSchedules()) {
      FilePath path = namespace.lookup.canonical(requested);
      if (!fits(bytes(path) + SCHEDULE_BYTES, entriesFit)
          && !namespace.schedules.above(path).isEmpty()) {
        throw tooLong(requested, "is below a snapshot schedule", SCHEDULE_BYTES);
      }
    }
  }

  private boolean guardsSchedules() {
    return namespace.schedules.count() > 0 && namespace.has(RuleChange.SNAPSHOT_SHARES);
  }

  private static boolean fits(int bytes, IntPredicate entriesFit) {
    return bytes <= FilePath.MAX_PATH_BYTES && entriesFit.test(bytes);
  }

  private static LeaseFsException tooLong(FilePath path, String why, int reserved) {
    return LeaseFsException.at(
        path.text(),
        ErrorCode.INVALID_PATH,
        why + ", so a path in it has at most " + (FilePath.MAX_PATH_BYTES - reserved) + " bytes");
  }

  private static int bytes(FilePath path) {
    return Names.bytes(path.text()).length;
  }
}
