package io.leasefs.client;

import io.leasefs.client.SnapshotChange.Kind;
import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.DirectoryComparison.Pair;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Spliterators;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** Turns the master's comparisons of single directories into a depth-first list of changes. */
final class SnapshotChanges extends Spliterators.AbstractSpliterator<SnapshotChange> {
  /** A directory that is being compared. In a new one, only what was moved there is reported. */
  private static final class Level {
    final String path;
    final boolean isNew;
    Iterator<Pair> pairs = Collections.emptyIterator();
    Optional<String> next = Optional.of("");

    Level(String path, boolean isNew) {
      this.path = path;
      this.isNew = isNew;
    }
  }

  private final Deque<Level> levels = new ArrayDeque<>(List.of(new Level("", false)));
  private final Deque<SnapshotChange> found = new ArrayDeque<>();
  private final BiFunction<String, String, DirectoryComparison> pages;
  private final int rootDepth;

  /** {@code pages} takes the relative path of a directory, and a cursor. */
  SnapshotChanges(
      FileStatus fromRoot,
      FileStatus toRoot,
      BiFunction<String, String, DirectoryComparison> pages) {
    super(Long.MAX_VALUE, ORDERED | NONNULL);
    this.pages = pages;
    this.rootDepth = fromRoot.path().names().size();
    if (attributesDiffer(fromRoot, toRoot)) {
      add(Kind.MODIFIED, "", toRoot);
    }
  }

  @Override
  public boolean tryAdvance(Consumer<? super SnapshotChange> action) {
    while (found.isEmpty() && !levels.isEmpty()) {
      Level level = levels.getLast();
      if (level.pairs.hasNext()) {
        visit(level, level.pairs.next());
      } else if (level.next.isPresent()) {
        DirectoryComparison page = pages.apply(level.path, level.next.get());
        level.pairs = page.pairs().iterator();
        level.next = page.next();
      } else {
        levels.removeLast();
      }
    }
    if (found.isEmpty()) {
      return false;
    }
    action.accept(found.removeFirst());
    return true;
  }

  private void visit(Level level, Pair pair) {
    String path = level.path.isEmpty() ? pair.name() : level.path + "/" + pair.name();
    boolean stayed = pair.before().map(Side::origin).equals(pair.after().map(Side::origin));
    pair.before()
        .filter(before -> !stayed && otherName(before).isEmpty())
        .ifPresent(before -> add(Kind.DELETED, relative(before.status()), before.status()));
    if (pair.after().isEmpty()) {
      return;
    }
    Side after = pair.after().get();
    FileStatus now = after.status();
    Optional<FileStatus> earlier = stayed ? pair.before().map(Side::status) : otherName(after);
    if (earlier.isPresent() && !stayed) {
      found.add(
          new SnapshotChange(Kind.RENAMED, path, now.isDirectory(), earlier.map(this::relative)));
    }
    if (earlier.isPresent() && isModified(earlier.get(), after)) {
      add(Kind.MODIFIED, path, now);
    }
    if (earlier.isEmpty() && !level.isNew) {
      add(Kind.CREATED, path, now);
    }
    if (now.isDirectory()) {
      levels.add(new Level(path, earlier.isEmpty()));
    }
  }

  /** With hard links, nothing tells which name has become which. */
  private static Optional<FileStatus> otherName(Side side) {
    return side.counterpart()
        .filter(other -> !other.hasOtherNames() && !side.status().hasOtherNames());
  }

  private static boolean isModified(FileStatus before, Side after) {
    return attributesDiffer(before, after.status())
        || (!before.isDirectory()
            && (!after.sameChunks() || before.modifiedMillis() != after.status().modifiedMillis()));
  }

  private static boolean attributesDiffer(FileStatus before, FileStatus after) {
    return before.mode() != after.mode()
        || !before.acl().equals(after.acl())
        || before.replication() != after.replication()
        || !before.fileDefaults().equals(after.fileDefaults())
        || !before.owner().equals(after.owner())
        || !before.group().equals(after.group())
        || !before.details().xattrs().equals(after.details().xattrs());
  }

  private String relative(FileStatus before) {
    List<String> names = before.path().names();
    return String.join("/", names.subList(rootDepth, names.size()));
  }

  private void add(Kind kind, String path, FileStatus status) {
    found.add(new SnapshotChange(kind, path, status.isDirectory(), Optional.empty()));
  }
}
