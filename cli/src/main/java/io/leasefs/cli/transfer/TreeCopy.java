package io.leasefs.cli.transfer;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.NameOrder;
import java.io.IOException;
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
 * holds only the listings of the current path, the files in flight and those with hard links. A
 * directory gets its attributes and time after its last entry.
 */
final class TreeCopy<S, T> {
  /** Which files that exist in the target are left as they are. */
  enum Skip {
    NONE,
    ALL,
    SAME_TIME,
    SAME_CHECKSUM
  }

  /**
   * How a target that already exists is treated.
   *
   * @param delete remove entries that the source does not have
   * @param dryRun report the changes without making them
   */
  record Rules(Skip skip, boolean delete, boolean dryRun) {
    static final Rules COPY_ALL = skipping(Skip.NONE);

    static Rules skipping(Skip skip) {
      return new Rules(skip, /* delete= */ false, /* dryRun= */ false);
    }
  }

  private static final CompletableFuture<Boolean> DONE = CompletableFuture.completedFuture(true);

  private final FileTree<S> from;
  private final AttributePolicy<S, T> policy;
  private final FileTree<T> to;
  private final Rules rules;
  private final CopyReport report;
  private final TaskWindow tasks;
  private final TreeFilter topFilter;
  private final FileCopy<S, T> files;
  private final FirstNames<T> firstNames = new FirstNames<>();
  private final Deque<Directory> walk = new ArrayDeque<>();

  /** Second attempts, each of which runs alone. The walk pauses for them, so they stay few. */
  private final Deque<Runnable> retries = new ArrayDeque<>();

  TreeCopy(AttributePolicy<S, T> policy, Rules rules, CopyOptions options, CopyReport report) {
    this.policy = policy;
    this.from = policy.from();
    this.to = policy.to();
    this.topFilter = options.filter();
    this.files = new FileCopy<>(from, to, options.throttle(), report::transferred);
    this.tasks = new TaskWindow(options.transfers());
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
        if (retries.isEmpty()) {
          step(walk.element());
        } else {
          finishTasks();
        }
      }
      finishTasks();
    }
  }

  private void finishTasks() throws InterruptedException {
    tasks.awaitAll();
    while (!retries.isEmpty()) {
      retries.remove().run();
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
    policy.checkKind(source);
    checkSameKind(source, existing);
    T target = to.child(parent.target, source.name());
    FirstNames.First<T> first = firstNames.before(source, target);
    if (source.isDirectory()) {
      if (existing == null) {
        parent.beforeChange();
      }
      enter(parent, source, target, existing);
    } else if (first != null && first.isSameFile(existing)) {
      report.unchanged();
    } else if (existing == null
        || (first != null && rules.skip() != Skip.ALL)
        || !isCurrent(existing, source)) {
      copy(parent, source, target, existing);
    } else {
      if (rules.skip() != Skip.ALL) {
        firstNames.add(source, new FirstNames.First<>(target, DONE, existing.fileKey()));
      }
      report.unchanged();
      if (rules.skip() != Skip.ALL && !source.isLink()) {
        update(parent, existing, policy.forExisting(source, existing));
      }
    }
  }

  private void update(Directory parent, TreeEntry<T> existing, TreeEntry<S> wanted) {
    if (!hasAttributes(existing, wanted)) {
      report.adjusted(String.valueOf(existing.path()));
      if (!rules.dryRun()) {
        parent.unfinished++;
        setAttributes(parent, existing, wanted);
      }
    }
  }

  private boolean isCurrent(TreeEntry<T> existing, TreeEntry<S> source) throws IOException {
    if (rules.skip() == Skip.NONE || rules.skip() == Skip.ALL) {
      return rules.skip() == Skip.ALL;
    }
    if (source.isLink()) {
      return existing.hasLinkTargetOf(source)
          && policy
              .forExisting(source, existing)
              .attributes()
              .appliedTo(existing)
              .knownOwner()
              .equals(existing.attributes().knownOwner());
    }
    if (source.special() != null) {
      return source.special().equals(existing.special());
    }
    boolean byTime = rules.skip() == Skip.SAME_TIME;
    if (existing.lengthBytes() != source.lengthBytes()
        || (byTime && !to.hasTime(existing, source.modifiedMillis()))
        || source.isOpenForWriting()
        || existing.isOpenForWriting()
        || from.isLost(source)
        || to.isLost(existing)) {
      return false;
    }
    // A time that only looks rounded may belong to another content.
    boolean sameTime = existing.modifiedMillis() == source.modifiedMillis();
    return (byTime && sameTime && !source.isUnsettled() && !existing.isUnsettled())
        || to.checksum(existing) == from.checksum(source);
  }

  private boolean hasAttributes(TreeEntry<T> existing, TreeEntry<S> source) {
    return to.hasAttributes(existing, source) && to.hasTime(existing, source.modifiedMillis());
  }

  private void checkSameKind(TreeEntry<S> source, @Nullable TreeEntry<T> existing) {
    if (existing == null || existing.kind() == source.kind()) {
      return;
    }
    existing.checkSupported();
    ErrorCode notDirectory =
        source.isDirectory() ? ErrorCode.NOT_A_DIRECTORY : ErrorCode.ALREADY_EXISTS;
    throw new LeaseFsException(
        existing.isDirectory() ? ErrorCode.IS_A_DIRECTORY : notDirectory,
        "%s: is %s, but %s is %s"
            .formatted(existing.path(), existing.kind().noun, source.path(), source.kind().noun),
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
      report.madeDirectory(String.valueOf(target));
    } else {
      directory.wanted = policy.forExisting(source, existing);
      if (!to.hasAttributes(existing, directory.wanted)) {
        report.adjusted(String.valueOf(target));
      }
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
      directory.createCopy();
      return;
    }
    directory.unfinished++;
    directory.created =
        tasks.submit(
            directory.parent.created,
            () -> {
              directory.createCopy();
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
      if (directory.filter.covers(existing) && isExtra(existing, seek(sources, existing.name()))) {
        try {
          directory.beforeChange();
          boolean _ = delete(existing, directory.filter);
        } catch (IOException | LeaseFsException e) {
          report.failed(String.valueOf(existing.path()), e);
        }
      }
    }
  }

  /** Deletes as much of an entry as the filter covers, and returns whether that was all of it. */
  private boolean delete(TreeEntry<T> entry, TreeFilter filter) throws IOException {
    boolean whole = filter.covers(entry);
    if (whole && entry.isDirectory() && !filter.below(entry).coversEverything()) {
      Iterator<TreeEntry<T>> children = to.list(entry.path());
      whole = filter.isIncluded(entry) || children.hasNext();
      while (children.hasNext()) {
        whole &= delete(children.next(), filter.below(entry));
      }
    }
    if (whole) {
      if (!rules.dryRun()) {
        to.delete(entry.path());
      }
      report.deleted(String.valueOf(entry.path()));
    }
    return whole;
  }

  /** The copy of a source that cannot be read is kept. */
  private boolean isExtra(TreeEntry<T> existing, @Nullable TreeEntry<S> source) {
    return source == null || (source.problem() == null && source.kind() != existing.kind());
  }

  /** Advances a sorted listing to a name, and returns the entry of that name if there is one. */
  private static <P> @Nullable TreeEntry<P> seek(
      PeekingIterator<TreeEntry<P>> entries, String name) {
    while (entries.hasNext() && NameOrder.compare(entries.peek().name(), name) < 0) {
      entries.next();
    }
    return entries.hasNext() && entries.peek().name().equals(name) ? entries.peek() : null;
  }

  private void copy(
      Directory parent, TreeEntry<S> source, T target, @Nullable TreeEntry<T> replaced)
      throws IOException {
    parent.beforeChange();
    report.started();
    if (rules.dryRun()) {
      firstNames.add(source, new FirstNames.First<>(target, DONE, null));
      report.copied(String.valueOf(target), source.lengthBytes());
      return;
    }
    parent.unfinished++;
    submit(parent, source, target, replaced, /* alone= */ false);
  }

  private void submit(
      Directory parent,
      TreeEntry<S> source,
      T target,
      @Nullable TreeEntry<T> replaced,
      boolean alone) {
    FirstNames.First<T> first = firstNames.before(source, target);
    CompletableFuture<Long> placed =
        tasks.submit(
            first == null
                ? parent.created
                : CompletableFuture.allOf(parent.created, first.placed()),
            () ->
                first != null && to.hardLink(target, first.path(), source)
                    ? CompletableFuture.completedFuture(source.lengthBytes())
                    : files.start(policy.forNew(source, target, replaced), target),
            length -> {
              report.copied(String.valueOf(target), length);
              release(parent);
            },
            failure -> {
              if (!alone && to.mayWriteAlone(failure)) {
                Runnable retry = () -> submit(parent, source, target, replaced, /* alone= */ true);
                if (first == null && source.fileKey() != null) {
                  retries.addFirst(retry); // Its other names need it.
                } else {
                  retries.add(retry);
                }
                return;
              }
              report.copyFailed(String.valueOf(source.path()), failure);
              release(parent);
            });
    firstNames.add(source, new FirstNames.First<>(target, placed, null));
  }

  /** Sets the attributes of an entry, then releases the directory that holds it. */
  private void setAttributes(@Nullable Directory parent, TreeEntry<T> copy, TreeEntry<S> source) {
    var _ =
        tasks.submit(
            DONE,
            () -> {
              to.setAttributes(copy, source);
              return DONE;
            },
            _ -> release(parent),
            failure -> {
              report.failed(String.valueOf(copy.path()), failure);
              release(parent);
            });
  }

  /** Finishes directories from the bottom up, because a mode may deny access to what is below. */
  private void release(@Nullable Directory first) {
    for (Directory directory = first;
        directory != null && --directory.unfinished == 0;
        directory = directory.parent) {
      if (directory.needsAttributes()) {
        setAttributes(directory.parent, requireNonNull(directory.copy), directory.wanted);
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
    final TreeFilter filter;
    final Iterator<TreeEntry<S>> sources;
    PeekingIterator<TreeEntry<T>> targets = Iterators.peekingIterator(Collections.emptyIterator());

    /** Unfinished tasks and subdirectories, plus one until the walk leaves. */
    int unfinished = 1;

    /** The target as it was found or created. */
    volatile @Nullable TreeEntry<T> copy;

    /** The source with the attributes that the copy is to get. */
    volatile TreeEntry<S> wanted;

    boolean changed;
    CompletableFuture<Boolean> created = DONE;

    Directory(
        @Nullable Directory parent, TreeEntry<S> source, T target, @Nullable TreeEntry<T> existing)
        throws IOException {
      this.parent = parent;
      this.source = source;
      this.wanted = source;
      this.target = target;
      this.existing = existing;
      this.copy = existing;
      this.filter = parent == null ? topFilter : parent.filter.below(source);
      this.sources = Iterators.filter(from.list(source.path()), filter::covers);
    }

    void createCopy() throws IOException {
      wanted = policy.forNew(source, target, null);
      copy = to.createDirectory(target, wanted);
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
          && (changed || existing == null || !hasAttributes(existing, wanted));
    }
  }
}
