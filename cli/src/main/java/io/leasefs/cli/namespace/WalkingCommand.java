package io.leasefs.cli.namespace;

import com.google.common.base.Suppliers;
import com.google.common.collect.Iterators;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.namespace.StepQueue.Step;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.lookup.TreeWalk;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A command that reports the parts of a tree that it cannot process, and does the rest. It exits
 * with 5 if access was denied, and with 1 if an entry vanished or changed during the walk or its
 * size is not known.
 */
abstract class WalkingCommand extends BaseCommand {
  final StepQueue steps = new StepQueue(this::client, this::doOrSkip);

  /** The changes of directories that the walk has not reached yet. */
  private final Map<FilePath, Step> early = new LinkedHashMap<>();

  private int skipped = ExitCode.DONE;

  /** Does the work and returns the exit code. */
  abstract int walk() throws Exception;

  @Override
  protected final int run() throws Exception {
    int exit = walk();
    return exit == ExitCode.DONE ? skipped : exit;
  }

  /** Visits {@code top}, which has depth 0, and everything down to {@code maxDepth}. */
  final void walkTree(FileStatus top, int maxDepth, BiConsumer<FileStatus, TreeWalk> enter) {
    walkTree(top, maxDepth, this::listOrSkip, enter, (_, _) -> {});
  }

  /** {@code leave} gets each entry and its depth after all that is below it. */
  final void walkTree(
      FileStatus top,
      int maxDepth,
      Function<FileStatus, Iterator<FileStatus>> list,
      BiConsumer<FileStatus, TreeWalk> enter,
      ObjIntConsumer<FileStatus> leave) {
    TreeWalk walk = new TreeWalk(List.of(top).iterator(), maxDepth, list);
    Deque<FileStatus> above = new ArrayDeque<>();
    try {
      do {
        while (above.size() > (walk.hasNext() ? walk.depth() : 0)) {
          leave.accept(above.pop(), above.size());
        }
        if (walk.hasNext()) {
          above.push(walk.next());
          enter.accept(above.element(), walk);
          steps.flushIfDue();
        }
      } while (!above.isEmpty());
      steps.flush();
    } finally {
      steps.abandon(early.values());
      early.clear();
    }
  }

  /** Visits each directory after its entries. */
  final void walkBottomUp(FileStatus top, int maxDepth, ObjIntConsumer<FileStatus> leave) {
    walkTree(top, maxDepth, this::listOrSkip, (_, _) -> {}, leave);
  }

  /**
   * Changes a tree in batches. A directory is listed after its change, so that the listing is
   * permitted, and has every entry that was created too early to inherit the change. One that
   * {@link #shutsOwnerOut} is changed after its entries instead.
   */
  final void changeTree(FileStatus top, int maxDepth, Function<FileStatus, Optional<Step>> plan) {
    Predicate<FileStatus> last = entry -> entry.folder() && shutsOwnerOut(entry);
    walkTree(
        top,
        maxDepth,
        directory ->
            (last.test(directory) ? Optional.<Step>empty() : plan.apply(directory))
                .map(step -> listAfter(step, directory))
                .orElseGet(() -> listOrSkip(directory)),
        (entry, _) -> {
          if (early.containsKey(entry.path())) {
            steps.report(early.remove(entry.path()));
          } else if (!last.test(entry)) {
            plan.apply(entry).ifPresent(steps::add);
          }
        },
        (entry, _) -> {
          if (last.test(entry)) {
            steps.flush(); // A change that must be repeated still needs this directory.
            plan.apply(entry).ifPresent(steps::add);
          }
        });
  }

  /** Whether the command's change keeps the owner from listing this directory. */
  boolean shutsOwnerOut(FileStatus directory) {
    return false;
  }

  private Iterator<FileStatus> listAfter(Step change, FileStatus directory) {
    early.put(directory.path(), change);
    steps.sendEarly(change);
    Supplier<Iterator<FileStatus>> entries = Suppliers.memoize(() -> listOrSkip(directory));
    var _ = change.applied().thenApply(_ -> entries.get());
    return Iterators.concat(
        Iterators.transform(
            Iterators.singletonIterator(entries),
            started -> {
              if (!change.applied().isDone()) {
                steps.flush();
              }
              return started.get();
            }));
  }

  /** A step that makes one change, and passes on the entry's new status. */
  final Step step(FileStatus entry, PathChange change, Consumer<FileStatus> done) {
    return step(entry, List.of(change), done);
  }

  /** Like that, for changes that take effect together or not at all. */
  final Step step(FileStatus entry, List<PathChange> changes, Consumer<FileStatus> done) {
    List<PathChange.At> all = changes.stream().map(change -> change.at(entry.path())).toList();
    return new Step(all, done, () -> done.accept(client().apply(all).orElse(entry)));
  }

  /** Starts to list a directory. If that fails, at any page, the listing ends there. */
  final Iterator<FileStatus> listOrSkip(FileStatus directory) {
    return InternalAccess.lookups(client())
        .startListing(
            directory.path(),
            failure -> {
              int exit = exitCodeIfSkipped(failure);
              steps.flush();
              skip(failure, exit);
            });
  }

  /** Does the work on one entry of a tree, unless it is not permitted or the entry is gone. */
  final void doOrSkip(Runnable work) {
    try {
      work.run();
    } catch (LeaseFsException e) {
      skip(e, exitCodeIfSkipped(e));
    }
  }

  final void warnOfIncompleteLength(FilePath path) {
    warn(path + ": the size is a lower bound, because an open chunk could not be measured");
    skipped = Math.max(skipped, ExitCode.FAILED);
  }

  private static int exitCodeIfSkipped(LeaseFsException failure) {
    return switch (failure.code()) {
      case PERMISSION -> ErrorCode.PERMISSION.exitCode();
      case NOT_FOUND, NOT_A_DIRECTORY, NOT_EMPTY, ALREADY_EXISTS -> ExitCode.FAILED;
      default -> throw failure;
    };
  }

  private void skip(LeaseFsException failure, int exit) {
    skipped = Math.max(skipped, exit);
    report(failure);
  }
}
