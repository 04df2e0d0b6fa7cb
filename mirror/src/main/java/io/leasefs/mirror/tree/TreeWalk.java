package io.leasefs.mirror.tree;

import io.leasefs.client.edge.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Bounds how many directories, files and chunks a recursive walk works on at once. */
final class TreeWalk {
  /** Each holds one page of entries for every level that it has descended. */
  private static final int MAX_DIRECTORIES = 32;

  /** Enough to fill the batches of small files on a link with a long delay. */
  private static final int MAX_FILES = 512;

  /** The pages of a walk with at most this many entries fit in memory together. */
  private static final int FEW_ENTRIES = 4_096;

  private static final int MAX_DIRECTORIES_WITH_FEW_ENTRIES = 256;

  /** A log gains a chunk with every snapshot, so even short files can have very many. */
  private static final int MAX_CHUNKS = 32_768;

  private final Steps steps;
  private final Permits directories;
  private final Permits files;
  private final Permits chunks;

  TreeWalk(Steps steps) {
    this(steps, MAX_DIRECTORIES);
  }

  private TreeWalk(Steps steps, int maxDirectories) {
    this.steps = steps;
    this.directories = new Permits(steps, maxDirectories);
    this.files = new Permits(steps, MAX_FILES);
    this.chunks = new Permits(steps, MAX_CHUNKS);
  }

  /** A walk that is known to visit this many entries. */
  static TreeWalk over(Steps steps, long entries) {
    return new TreeWalk(
        steps, entries <= FEW_ENTRIES ? MAX_DIRECTORIES_WITH_FEW_ENTRIES : MAX_DIRECTORIES);
  }

  /** Runs a task that lists this many chunks. One that exceeds the bound runs alone. */
  <T> CompletableFuture<T> withChunks(int count, Supplier<CompletableFuture<T>> task) {
    return count == 0 ? task.get() : chunks.with(Math.min(count, MAX_CHUNKS), task);
  }

  /** Visits the entries of one directory. A failure stops the whole job. */
  <T> CompletableFuture<Void> visit(
      Cursor<T> entries, Predicate<T> descends, Function<T, CompletableFuture<?>> visitor) {
    return ForEach.<T>run(
        steps,
        () -> stopOnFailure(entries.next()),
        entry -> descends.test(entry) ? directories : files,
        entry -> stopOnFailure(visitor.apply(entry)));
  }

  private <T> CompletableFuture<T> stopOnFailure(CompletableFuture<T> work) {
    return work.whenComplete((_, failure) -> {
      if (failure != null) {
        steps.stop(Futures.failureOf(failure));
      }
    });
  }
}
