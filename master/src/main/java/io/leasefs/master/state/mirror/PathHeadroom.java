package io.leasefs.master.state.mirror;

import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.namespace.Inode;
import io.leasefs.master.state.namespace.InodeTree;
import io.leasefs.master.state.namespace.Namespace;
import java.util.function.IntPredicate;

/**
 * Keeps the paths in a source short enough for the snapshots of both sides. Otherwise one path of
 * any user would stop the mirror.
 */
final class PathHeadroom {
  /** Enough for the name of a snapshot, and for the mirror's working directory within it. */
  private static final int RESERVED_BYTES = 128;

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
    if (mirrors.all().isEmpty()) {
      return;
    }
    if (change instanceof PathChange.Exchange exchange) {
      checkArrival(path, exchange.other());
      checkArrival(exchange.other(), path);
    } else if (change instanceof PathChange.Rename rename) {
      FilePath target = rename.target();
      boolean into =
          rename.mode() == PathChange.Rename.Mode.INTO_DIRECTORY
              && namespace.findOrNull(target) instanceof Inode.Directory;
      checkArrival(path, into ? target.child(namespace.canonical(path).name()) : target);
    }
  }

  /** Checks a file or tree that is about to be moved or cloned. */
  void checkArrival(FilePath from, FilePath to) {
    checkTree(
        to,
        bytes ->
            !(namespace.findOrNull(from) instanceof Inode.Directory top)
                || InodeTree.pathsFit(top, bytes, Inode::isListed));
  }

  private void checkTree(FilePath requested, IntPredicate entriesFit) {
    for (MirrorEntry mirror : mirrors.all()) {
      FilePath path = namespace.canonical(requested);
      if (mirror.role() == Role.SOURCE && path.isWithin(mirror.directory())) {
        int longerOnStandby =
            bytes(mirror.pairing().peer().directory()) - bytes(mirror.directory());
        int reserved = RESERVED_BYTES + Math.max(0, longerOnStandby);
        int needed = bytes(path) + reserved;
        if (needed > FilePath.MAX_PATH_BYTES || !entriesFit.test(needed)) {
          throw LeaseFsException.at(
              mirror.directory().text(),
              ErrorCode.INVALID_PATH,
              "is mirrored, so a path in it has at most "
                  + (FilePath.MAX_PATH_BYTES - reserved)
                  + " bytes");
        }
      }
    }
  }

  private static int bytes(FilePath path) {
    return Namespace.bytes(path.text()).length;
  }
}
