package io.leasefs.master.state.snapshot;

import io.leasefs.common.api.SnapshotApi.DiffPage;
import io.leasefs.common.api.SnapshotApi.Difference;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.namespace.FileAccess;
import io.leasefs.master.state.namespace.Inode;
import io.leasefs.master.state.namespace.Namespace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Compares two trees by path, one page at a time. The cursor is the last path compared. */
final class TreeDiff {
  private static final int MAX_VISITS = 4096;
  private static final int MAX_ENTRIES = 1000;

  private final List<Difference> found = new ArrayList<>();
  private final FileAccess access;
  private final FilePath requested;
  private final BiPredicate<Inode, Inode> same;
  private String last = "";
  private int visits;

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
    boolean complete =
        walk("", before, after, cursor.map(path -> List.of(path.split("/", -1))).orElse(List.of()));
    return new DiffPage(found, complete ? Optional.empty() : Optional.of(last));
  }

  /** Compares the entries that follow the path {@code resume}; false if the page is full. */
  private boolean walk(
      String prefix, Inode.Directory before, Inode.Directory after, List<String> resume) {
    access.require(requested, before, FileAccess.LIST);
    access.require(requested, after, FileAccess.LIST);
    if (same.test(before, after)) {
      return true;
    }
    byte[] name = resume.isEmpty() ? new byte[0] : Namespace.bytes(resume.getFirst());
    if (!resume.isEmpty()
        && !descend(
            prefix + resume.getFirst(),
            listed(before.children.get(name)),
            listed(after.children.get(name)),
            resume.subList(1, resume.size()))) {
      return false;
    }
    for (var names = new MergedEntries(before.children, after.children, name); names.next(); ) {
      Inode old = listed(names.before());
      Inode now = listed(names.after());
      last = prefix + names.name();
      compare(last, old, now);
      if (++visits >= MAX_VISITS
          || found.size() >= MAX_ENTRIES
          || !descend(last, old, now, List.of())) {
        return false;
      }
    }
    return true;
  }

  private boolean descend(
      String path, @Nullable Inode old, @Nullable Inode now, List<String> resume) {
    return !(old instanceof Inode.Directory before && now instanceof Inode.Directory after)
        || walk(path + "/", before, after, resume);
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
