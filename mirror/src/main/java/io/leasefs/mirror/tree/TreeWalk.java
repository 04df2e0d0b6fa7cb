package io.leasefs.mirror.tree;

import io.leasefs.client.edge.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/** Bounds how many directories and files a recursive walk works on at once. */
final class TreeWalk {
  /** Each holds one page of entries for every level that it has descended. */
  private static final int MAX_DIRECTORIES = 32;

  /** Enough to fill the batches of small files on a link with a long delay. */
  private static final int MAX_FILES = 512;

  private final Steps steps;
  private final Permits directories;
  private final Permits files;

  TreeWalk(Steps steps) {
    this.steps = steps;
    this.directories = new Permits(steps, MAX_DIRECTORIES);
    this.files = new Permits(steps, MAX_FILES);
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
    return work.whenComplete(
        (_, failure) -> {
          if (failure != null) {
            steps.stop(Futures.failureOf(failure));
          }
        });
  }
}
