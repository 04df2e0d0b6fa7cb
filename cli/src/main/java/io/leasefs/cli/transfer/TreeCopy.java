package io.leasefs.cli.transfer;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Copies a directory tree, for {@code put -r}, {@code get -r}, {@code cp -r} and {@code sync}.
 *
 * <p>The calling thread walks the sorted listings of source and target together, depth first and
 * without recursion, while a {@link TaskWindow} creates the directories and copies the files. It
 * holds only the listings of the current path and the files in flight. A directory gets its mode
 * and time after its last entry.
 */
final class TreeCopy<S, T> {
  /**
   * How a target that already exists is treated.
   *
   * @param skipUnchanged leave files alone whose length and modification time match the source
   * @param delete remove entries that the source does not have
   * @param dryRun report the changes without making them
   */
  record Rules(boolean skipUnchanged, boolean delete, boolean dryRun) {
    static final Rules COPY_ALL = new Rules(false, false, false);
  }

  private static final CompletableFuture<Boolean> DONE = CompletableFuture.completedFuture(true);

  private final FileTree<S> from;
  private final FileTree<T> to;
  private final Rules rules;
  private final CopyReport report;
  private final TaskWindow tasks = new TaskWindow();
  private final Deque<Directory> walk = new ArrayDeque<>();

  TreeCopy(FileTree<S> from, FileTree<T> to, Rules rules, CopyReport report) {
    this.from = from;
    this.to = to;
    this.rules = rules;
    this.report = report;
  }

  /** Runs once. Failures below the top directory go to the report, which may end the copy. */
  void run(TreeEntry<S> source, T target) throws IOException, InterruptedException {
    try (tasks) {
      TreeEntry<T> existing = to.find(target).orElse(null);
      checkSameKind(source, existing);
      enter(null, source, existing == null ? target : existing.path(), existing);
      while (!walk.isEmpty()) {
        tasks.awaitRoom();
        step(walk.element());
      }
      tasks.awaitAll();
    }
  }

  private void step(Directory directory) {
    TreeEntry<S> source;
    TreeEntry<T> existing;
    try {
      source =
          !directory.created.isCompletedExceptionally() && directory.sources.hasNext()
              ? directory.sources.next()
              : null;
      existing = source == null ? null : seek(directory.targets, source.name());
    } catch (LeaseFsException e) {
      report.failed(String.valueOf(directory.source.path()), e);
      release(walk.pop());
      return;
    }
    if (source == null) {
      release(walk.pop());
      return;
    }
    try {
      // A dry run still sees the entries that it would have deleted.
      boolean deleted =
          rules.dryRun() && rules.delete() && existing != null && isExtra(existing, source);
      visit(directory, source, deleted ? null : existing);
    } catch (IOException | LeaseFsException e) {
      report.failed(String.valueOf(source.path()), e);
    }
  }

  private void visit(Directory parent, TreeEntry<S> source, @Nullable TreeEntry<T> existing)
      throws IOException {
    source.checkSupported();
    checkSameKind(source, existing);
    T target = to.child(parent.target, source.name());
    if (source.isDirectory()) {
      if (existing == null) {
        parent.beforeChange();
      }
      enter(parent, source, target, existing);
    } else if (existing == null || !isCurrent(existing, source)) {
      copy(parent, source, target);
    } else {
      report.unchanged();
      if (!existing.hasAttributesOf(source)) {
        report.action("chmod", String.valueOf(target));
        if (!rules.dryRun()) {
          parent.unfinished++;
          setAttributes(parent, existing.path(), source);
        }
      }
    }
  }

  private boolean isCurrent(TreeEntry<T> existing, TreeEntry<S> source) {
    return rules.skipUnchanged()
        && existing.lengthBytes() == source.lengthBytes()
        && existing.modifiedMillis() == source.modifiedMillis();
  }

  private void checkSameKind(TreeEntry<S> source, @Nullable TreeEntry<T> existing) {
    if (existing == null || existing.kind() == source.kind()) {
      return;
    }
    existing.checkSupported();
    String format =
        source.isDirectory()
            ? "%s: is a file, but %s is a directory"
            : "%s: is a directory, but %s is a file";
    throw new LeaseFsException(
        source.isDirectory() ? ErrorCode.NOT_A_DIRECTORY : ErrorCode.IS_A_DIRECTORY,
        format.formatted(existing.path(), source.path()),
        "remove it first (sync --delete does), or choose another destination");
  }

  private void enter(
      @Nullable Directory parent, TreeEntry<S> source, T target, @Nullable TreeEntry<T> existing)
      throws IOException {
    Directory directory = new Directory(parent, source, target, existing);
    if (existing == null) {
      if (!rules.dryRun()) {
        create(directory);
      }
      report.action("mkdir", String.valueOf(target));
    } else {
      if (rules.delete()) {
        deleteExtras(directory);
      }
      directory.targets = Iterators.peekingIterator(to.list(target));
    }
    if (parent != null) {
      parent.unfinished++;
    }
    walk.push(directory);
  }

  /** The walk waits only for the top directory, whose failure is that of the whole copy. */
  private void create(Directory directory) throws IOException {
    if (directory.parent == null) {
      to.createDirectory(directory.target, directory.source.mode());
      return;
    }
    directory.unfinished++;
    directory.created =
        tasks.submit(
            directory.parent.created,
            () -> {
              to.createDirectory(directory.target, directory.source.mode());
              return DONE;
            },
            _ -> release(directory),
            failure -> {
              report.failed(String.valueOf(directory.target), failure);
              release(directory);
            });
  }

  /** A pass of its own, so that a name is free before an entry of another kind takes it. */
  private void deleteExtras(Directory directory) throws IOException {
    PeekingIterator<TreeEntry<S>> sources =
        Iterators.peekingIterator(from.list(directory.source.path()));
    Iterator<TreeEntry<T>> targets = to.list(directory.target);
    while (targets.hasNext() && !Thread.currentThread().isInterrupted()) {
      TreeEntry<T> existing = targets.next();
      if (isExtra(existing, seek(sources, existing.name()))) {
        try {
          directory.beforeChange();
          if (!rules.dryRun()) {
            to.delete(existing.path());
          }
          report.deleted(String.valueOf(existing.path()));
        } catch (IOException | LeaseFsException e) {
          report.failed(String.valueOf(existing.path()), e);
        }
      }
    }
  }

  /** The copy of a source that cannot be read is kept. */
  private boolean isExtra(TreeEntry<T> existing, @Nullable TreeEntry<S> source) {
    return source == null || (source.problem() == null && source.kind() != existing.kind());
  }

  /** Advances a sorted listing to a name, and returns the entry of that name if there is one. */
  private static <P> @Nullable TreeEntry<P> seek(
      PeekingIterator<TreeEntry<P>> entries, String name) {
    while (entries.hasNext() && TreeEntry.compareNames(entries.peek().name(), name) < 0) {
      entries.next();
    }
    return entries.hasNext() && entries.peek().name().equals(name) ? entries.peek() : null;
  }

  private void copy(Directory parent, TreeEntry<S> source, T target) throws IOException {
    parent.beforeChange();
    report.started();
    if (rules.dryRun()) {
      report.copied(String.valueOf(target), source.lengthBytes());
      return;
    }
    parent.unfinished++;
    var _ =
        tasks.submit(
            parent.created,
            () -> {
              try (InputStream in = from.open(source)) {
                return to.write(target, source, in, report::transferred);
              }
            },
            length -> {
              report.copied(String.valueOf(target), length);
              release(parent);
            },
            failure -> {
              report.copyFailed(String.valueOf(source.path()), failure);
              release(parent);
            });
  }

  /** Sets the attributes of an entry, then releases the directory that holds it. */
  private void setAttributes(@Nullable Directory parent, T target, TreeEntry<S> source) {
    var _ =
        tasks.submit(
            DONE,
            () -> {
              to.setAttributes(target, source);
              return DONE;
            },
            _ -> release(parent),
            failure -> {
              report.failed(String.valueOf(target), failure);
              release(parent);
            });
  }

  /** Finishes directories from the bottom up, because a mode may deny access to what is below. */
  private void release(@Nullable Directory first) {
    for (Directory directory = first;
        directory != null && --directory.unfinished == 0;
        directory = directory.parent) {
      if (directory.needsAttributes()) {
        setAttributes(directory.parent, directory.target, directory.source);
        return;
      }
    }
  }

  /** A directory that is being walked, or has files in flight. */
  private final class Directory {
    final @Nullable Directory parent;
    final TreeEntry<S> source;
    final T target;
    final @Nullable TreeEntry<T> existing;
    final Iterator<TreeEntry<S>> sources;
    PeekingIterator<TreeEntry<T>> targets = Iterators.peekingIterator(Collections.emptyIterator());

    /** Unfinished tasks and subdirectories, plus one until the walk leaves. */
    int unfinished = 1;

    boolean changed;
    CompletableFuture<Boolean> created = DONE;

    Directory(
        @Nullable Directory parent, TreeEntry<S> source, T target, @Nullable TreeEntry<T> existing)
        throws IOException {
      this.parent = parent;
      this.source = source;
      this.target = target;
      this.existing = existing;
      this.sources = from.list(source.path());
    }

    void beforeChange() throws IOException {
      if (!changed && existing != null && !rules.dryRun()) {
        to.allowWrites(existing);
      }
      changed = true;
    }

    boolean needsAttributes() {
      return !rules.dryRun()
          && !created.isCompletedExceptionally()
          && (changed || existing == null || !existing.hasAttributesOf(source));
    }
  }
}
