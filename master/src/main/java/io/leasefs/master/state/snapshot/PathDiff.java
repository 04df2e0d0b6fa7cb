package io.leasefs.master.state.snapshot;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds one page of {@link SnapshotApi#matchDirectories}. An entry has at most one counterpart,
 * and is the counterpart of that one, whichever snapshot a request calls the older.
 */
final class PathDiff extends DirectoryDiff {
  PathDiff(
      Namespace namespace, FileAccess access, Inode.Directory fromRoot, Inode.Directory toRoot) {
    super(namespace, access, fromRoot, toRoot);
  }

  @Override
  List<Inode> counterparts(Inode entry, Inode.Directory otherRoot) {
    Inode.Directory root = otherRoot == fromRoot ? toRoot : fromRoot;
    List<Inode> byOrigin = super.counterparts(entry, otherRoot);
    if (!(entry instanceof Inode.Directory)) {
      return byOrigin.isEmpty() ? replaced(entry, root, otherRoot) : byOrigin;
    }
    if (atSamePath(entry, root, otherRoot) instanceof Inode.Directory other) {
      return List.of(other);
    }
    boolean taken =
        !byOrigin.isEmpty()
            && atSamePath(byOrigin.getFirst(), otherRoot, root) instanceof Inode.Directory;
    return taken ? List.of() : byOrigin;
  }

  /** A restore gives every entry a new origin, so the entries themselves must be compared. */
  @Override
  boolean isUnchanged(Inode old, Inode now) {
    if (super.isUnchanged(old, now)) {
      return true;
    }
    return shared.origin(old) != shared.origin(now)
        && isEqualCounterpart(old, now)
        && (!(old instanceof Inode.Directory directory)
            || haveEqualEntries(directory, (Inode.Directory) now));
  }

  /** Gives up on a large tree, whose parts the caller then asks for. */
  private boolean haveEqualEntries(Inode.Directory old, Inode.Directory now) {
    long limit = visits + MAX_VISITS;
    Deque<MergedEntries> levels = new ArrayDeque<>(List.of(entries(old, now)));
    while (!levels.isEmpty()) {
      MergedEntries level = levels.getLast();
      if (!level.next()) {
        levels.removeLast();
        continue;
      }
      Inode before = level.before();
      Inode after = level.after();
      if (++visits > limit
          || before == null
          || after == null
          || !isEqualCounterpart(before, after)) {
        return false;
      }
      if (before instanceof Inode.Directory directory) {
        levels.add(entries(directory, (Inode.Directory) after));
      }
    }
    return true;
  }

  private static MergedEntries entries(Inode.Directory old, Inode.Directory now) {
    return new MergedEntries(old.children, now.children, new byte[0]);
  }

  /** A file with hard links never counts as equal, because its other names may differ. */
  private boolean isEqualCounterpart(Inode old, Inode now) {
    return old.attributes.equals(now.attributes)
        && old.modifiedMillis == now.modifiedMillis
        && Objects.equals(old.extras, now.extras)
        && (old instanceof Inode.Directory
            || (old instanceof Inode.File && now instanceof Inode.File && sameChunks(old, now)))
        && counterparts(now, fromRoot).stream().anyMatch(other -> other.id == old.id);
  }

  /** Two files that only one snapshot has each are counterparts if their first paths are equal. */
  private List<Inode> replaced(Inode file, Inode.Directory root, Inode.Directory otherRoot) {
    Inode first = firstName(file, root);
    Inode other = atSamePath(first, root, otherRoot);
    boolean matches =
        other != null
            && other.named() instanceof Inode.File one
            && file.named() instanceof Inode.File two
            && canBecome(one, two)
            && super.counterparts(other, root).isEmpty()
            && firstName(other, otherRoot).id == other.id;
    return matches
        ? shared.namesIn(otherRoot, shared.origin(Objects.requireNonNull(other)))
        : List.of();
  }

  /** These properties are fixed when a file is created. */
  private static boolean canBecome(Inode.File one, Inode.File other) {
    return one.chunkBytes() == other.chunkBytes()
        && one.durability() == other.durability()
        && one.linkTarget().equals(other.linkTarget());
  }

  private Inode firstName(Inode file, Inode.Directory root) {
    if (!(file instanceof Inode.Link)) {
      return file;
    }
    List<Inode> names = shared.namesIn(root, shared.origin(file));
    visits += names.size();
    return names.stream().min(Comparator.comparing(name -> text(name, root))).orElseThrow();
  }

  private static String text(Inode entry, Inode.Directory root) {
    return path(entry, root).stream().map(Inode::nameText).collect(Collectors.joining("/"));
  }

  private static @Nullable Inode atSamePath(
      Inode entry, Inode.Directory root, Inode.Directory otherRoot) {
    Inode found = otherRoot;
    for (Inode step : path(entry, root)) {
      found = found instanceof Inode.Directory directory ? directory.children.get(step.name) : null;
    }
    return found;
  }

  /** The entries from below the root down to this one. */
  private static Deque<Inode> path(Inode entry, Inode.Directory root) {
    Deque<Inode> path = new ArrayDeque<>();
    for (Inode at = entry; at.id != root.id; at = Objects.requireNonNull(at.parent)) {
      path.addFirst(at);
    }
    return path;
  }
}
