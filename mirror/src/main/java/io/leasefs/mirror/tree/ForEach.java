package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.LeaseFsException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a task for each item of a cursor. One task may always run, and each further one needs a
 * permit, so nested loops that share their permits cannot deadlock. After a failure no task starts,
 * and the loop fails when the others have ended.
 */
final class ForEach<T> {
  private final Steps steps;
  private final Cursor<T> items;
  private final Function<T, Permits> permitsOf;
  private final Function<T, CompletableFuture<?>> task;
  private final CompletableFuture<Void> result = new CompletableFuture<>();
  private Optional<T> waiting = Optional.empty();
  private @Nullable LeaseFsException failure;
  private boolean fetching;
  private boolean exhausted;
  private boolean ownSlotTaken;
  private int running;

  private ForEach(
      Steps steps,
      Cursor<T> items,
      Function<T, Permits> permitsOf,
      Function<T, CompletableFuture<?>> task) {
    this.steps = steps;
    this.items = items;
    this.permitsOf = permitsOf;
    this.task = task;
  }

  static <T> CompletableFuture<Void> run(
      Steps steps,
      Cursor<T> items,
      Function<T, Permits> permitsOf,
      Function<T, CompletableFuture<?>> task) {
    var loop = new ForEach<>(steps, items, permitsOf, task);
    loop.advance();
    return loop.result;
  }

  /** Starts the tasks in order, and runs at most {@code width} at a time. */
  static <T> CompletableFuture<Void> run(
      Steps steps, Cursor<T> items, int width, Function<T, CompletableFuture<?>> task) {
    var permits = new Permits(steps, width - 1);
    return run(steps, items, _ -> permits, task);
  }

  private void advance() {
    if (fetching) {
      return;
    }
    if (failure == null && !exhausted) {
      if (waiting.isEmpty() || tryStart(waiting.get())) {
        fetch();
      }
    } else if (running == 0 && failure != null) {
      result.completeExceptionally(failure);
    } else if (running == 0) {
      result.complete(null);
    }
  }

  private void fetch() {
    fetching = true;
    afterwards(
        done()
            .thenCompose(_ -> items.next())
            .thenAccept(item -> {
              waiting = item;
              exhausted = item.isEmpty();
            }),
        () -> fetching = false);
  }

  private boolean tryStart(T item) {
    Permits permits = permitsOf.apply(item);
    boolean needsPermit = ownSlotTaken;
    if (needsPermit && !permits.tryAcquire()) {
      return false;
    }
    ownSlotTaken = true;
    running++;
    afterwards(
        done().thenCompose(_ -> task.apply(item)),
        () -> {
          running--;
          if (needsPermit) {
            permits.release(1);
          } else {
            ownSlotTaken = false;
          }
        });
    return true;
  }

  private void afterwards(CompletableFuture<?> work, Runnable ended) {
    var _ =
        work.whenComplete((_, thrown) -> {
          if (thrown != null && failure == null) {
            failure = Futures.failureOf(thrown);
          }
          ended.run();
          steps.later(this::advance);
        });
  }
}
