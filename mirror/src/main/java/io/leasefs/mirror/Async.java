package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorCode;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Control flow for futures. */
final class Async {
  private Async() {}

  static CompletableFuture<Void> done() {
    return CompletableFuture.allOf();
  }

  /** Repeats a step while it returns true. Unlike recursion, this keeps no chain of futures. */
  static CompletableFuture<Void> repeat(Supplier<CompletableFuture<Boolean>> step) {
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    repeat(step, end);
    return end.thenAccept(_ -> {});
  }

  private static void repeat(
      Supplier<CompletableFuture<Boolean>> step, CompletableFuture<Boolean> end) {
    Futures.onDone(
        done().thenCompose(_ -> step.get()),
        again -> {
          if (again) {
            repeat(step, end);
          } else {
            end.complete(true);
          }
        },
        end::completeExceptionally);
  }

  /** Runs a task for one item after another. */
  static <T> CompletableFuture<Void> forEach(
      List<T> items, Function<T, CompletableFuture<?>> task) {
    Iterator<T> left = items.iterator();
    return repeat(() ->
        left.hasNext() ? task.apply(left.next()).thenApply(_ -> true) : completedFuture(false));
  }

  /** Treats a failure with one of these codes as success. */
  static CompletableFuture<Void> tolerate(CompletableFuture<?> request, ErrorCode... codes) {
    return request
        .thenAccept(_ -> {})
        .exceptionallyCompose(failure ->
            List.of(codes).contains(Futures.failureOf(failure).code())
                ? done()
                : failedFuture(failure));
  }

  /** Cleans up after the work, and returns the work's outcome even if the clean-up fails. */
  static <T> CompletableFuture<T> andFinally(
      CompletableFuture<T> work, Supplier<CompletableFuture<?>> cleanUp) {
    return work.handle((_, _) -> true)
        .thenCompose(_ -> cleanUp.get())
        .handle((_, _) -> true)
        .thenCompose(_ -> work);
  }
}
