package io.leasefs.master.state;

import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.Touch;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.master.state.mirror.MirrorTable;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Keeps new entries named {@code .snapshot} out of a mirror's source. The standby may need that
 * name for its own snapshots of any directory, so one entry of any user could stop the mirror.
 */
final class SnapshotNameGuard {
  private final Namespace namespace;
  private final MirrorTable mirrors;

  SnapshotNameGuard(Namespace namespace, MirrorTable mirrors) {
    this.namespace = namespace;
    this.mirrors = mirrors;
  }

  void checkNew(List<Touch> touches) {
    if (!isActive()) {
      return;
    }
    for (Touch touch : touches) {
      if (touch instanceof Touch.Creates it) {
        checkNew(it.path());
      } else if (touch instanceof Touch.Replaces it) {
        checkNew(it.path());
      }
    }
  }

  void checkMove(FilePath path, PathChange change) {
    if (isActive()) {
      namespace.lookup.forEachMove(path, change, this::checkArrival);
    }
  }

  void checkCopy(CopyTree copy) {
    if (isActive() && !copy.kind().isSnapshot()) {
      checkArrival(copy.source(), copy.target());
    }
  }

  private boolean isActive() {
    return !mirrors.all().isEmpty() && namespace.has(RuleChange.MIRROR_GAPS);
  }

  /** The change may also create the missing parents. */
  private void checkNew(FilePath requested) {
    FilePath path = namespace.lookup.canonical(requested);
    if (!path.text().contains(SnapshotApi.DIRECTORY_NAME)) {
      return;
    }
    Optional<FilePath> source = sourceAbove(path);
    for (FilePath at = path; source.isPresent() && !at.equals(source.get()); at = at.parent()) {
      if (at.name().equals(SnapshotApi.DIRECTORY_NAME) && namespace.lookup.findOrNull(at) == null) {
        throw refusal(requested);
      }
    }
  }

  /** Only a tree from outside is searched, so renames within the source stay cheap. */
  private void checkArrival(FilePath from, FilePath to) {
    checkNew(to);
    Optional<FilePath> source = sourceAbove(namespace.lookup.canonical(to));
    if (source.isPresent()
        && !namespace.lookup.canonical(from).isWithin(source.get())
        && namespace.lookup.findOrNull(from) instanceof Inode.Directory top
        && containsTheName(top)) {
      throw refusal(to);
    }
  }

  private Optional<FilePath> sourceAbove(FilePath path) {
    return mirrors.all().stream()
        .filter(mirror -> mirror.role() == Role.SOURCE)
        .map(MirrorEntry::directory)
        .filter(path::isWithin)
        .findFirst();
  }

  private static boolean containsTheName(Inode.Directory top) {
    Deque<Inode.Directory> todo = new ArrayDeque<>(List.of(top));
    while (!todo.isEmpty()) {
      Inode.Directory directory = todo.removeLast();
      Inode named = directory.children.get(Names.SNAPSHOTS);
      if (named != null && !named.holdsSnapshots()) {
        return true;
      }
      for (Inode child : directory.children) {
        if (child instanceof Inode.Directory next && !next.holdsSnapshots()) {
          todo.addLast(next);
        }
      }
    }
    return false;
  }

  private static LeaseFsException refusal(FilePath path) {
    return LeaseFsException.at(
        path.text(),
        ErrorCode.INVALID_PATH,
        "is mirrored, so no new entry at or below it can be named .snapshot; use another name");
  }
}
