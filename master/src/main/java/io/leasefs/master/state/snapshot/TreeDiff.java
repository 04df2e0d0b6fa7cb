package io.leasefs.master.state.snapshot;

import io.leasefs.common.api.SnapshotApi.DiffPage;
import io.leasefs.common.api.SnapshotApi.Difference;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Compares two trees by path, one page at a time. The cursor is the last path compared. */
final class TreeDiff {
  private static final int MAX_VISITS = 4096;
  private static final int MAX_ENTRIES = 1000;
  private static final byte[] START = {};

  /** Two directories at the same path, and how far they have been compared. */
  private record Level(
      String prefix, Inode.Directory before, Inode.Directory after, MergedEntries names) {}

  private final List<Difference> found = new ArrayList<>();
  private final Deque<Level> levels = new ArrayDeque<>();
  private final FileAccess access;
  private final FilePath requested;
  private final BiPredicate<Inode, Inode> same;

  /** Directories for which {@code same} holds are not entered. */
  TreeDiff(FileAccess access, FilePath requested, BiPredicate<Inode, Inode> same) {
    this.same = same;
    this.access = access;
    this.requested = requested;
  }

  DiffPage page(Inode.Directory before, Inode.Directory after, Optional<String> cursor) {
    if (cursor.isEmpty()) {
      compare("", before, after);
    }
    seek(before, after, cursor.map(path -> List.of(path.split("/", -1))).orElse(List.of()));
    return new DiffPage(found, walk());
  }

  /** Enters the directories of the path, so that the walk continues just after it. */
  private void seek(Inode.Directory before, Inode.Directory after, List<String> names) {
    String prefix = "";
    Inode old = before;
    Inode now = after;
    for (String text : names) {
      byte[] name = Names.bytes(text);
      Level level = enter(prefix, old, now, name);
      if (level == null) {
        return;
      }
      prefix += text + "/";
      old = listed(level.before().children.get(name));
      now = listed(level.after().children.get(name));
    }
    enter(prefix, old, now, START);
  }

  /** Compares entries until the page is full, and returns the cursor if it is. */
  private Optional<String> walk() {
    for (int visits = 0; !levels.isEmpty(); ) {
      Level level = levels.getLast();
      if (!level.names().next()) {
        levels.removeLast();
        continue;
      }
      Inode old = listed(level.names().before());
      Inode now = listed(level.names().after());
      String path = level.prefix() + level.names().name();
      compare(path, old, now);
      if (++visits >= MAX_VISITS || found.size() >= MAX_ENTRIES) {
        return Optional.of(path);
      }
      enter(path + "/", old, now, START);
    }
    return Optional.empty();
  }

  /** Does nothing and returns null unless both are directories that may differ. */
  private @Nullable Level enter(
      String prefix, @Nullable Inode old, @Nullable Inode now, byte[] afterName) {
    if (!(old instanceof Inode.Directory before && now instanceof Inode.Directory after)) {
      return null;
    }
    access.require(requested, before, FileAccess.LIST);
    access.require(requested, after, FileAccess.LIST);
    if (same.test(before, after)) {
      return null;
    }
    var names = new MergedEntries(before.children, after.children, afterName);
    levels.addLast(new Level(prefix, before, after, names));
    return levels.getLast();
  }

  private static @Nullable Inode listed(@Nullable Inode child) {
    return child != null && child.isListed() ? child.named() : null;
  }

  private void compare(String path, @Nullable Inode old, @Nullable Inode now) {
    if (old != null && now != null && old.getClass() == now.getClass()) {
      if (differ(old, now)) {
        add(Difference.Kind.MODIFIED, path, now);
      }
    } else {
      add(Difference.Kind.DELETED, path, old);
      add(Difference.Kind.CREATED, path, now);
    }
  }

  /** A shared chunk never changes, so equal handles mean equal content. */
  private static boolean differ(Inode old, Inode now) {
    return !old.attributes.equals(now.attributes)
        || !old.xattrs().equals(now.xattrs())
        || !old.linkTarget().equals(now.linkTarget())
        || (old instanceof Inode.File before
            && now instanceof Inode.File after
            && (before.modifiedMillis != after.modifiedMillis
                || !before.chunks.equals(after.chunks)));
  }

  private void add(Difference.Kind kind, String path, @Nullable Inode inode) {
    if (inode != null) {
      found.add(new Difference(kind, path, inode instanceof Inode.Directory));
    }
  }
}
