package io.leasefs.client.edge;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Helpers for futures that fail with {@link LeaseFsException}. */
public final class Futures {
  private Futures() {}

  /**
   * Unwraps a failure. Any exception other than a LeaseFsException is a bug and becomes INTERNAL.
   */
  public static LeaseFsException failureOf(Throwable failure) {
    Throwable inner = Causes.unwrap(failure);
    return inner instanceof LeaseFsException known
        ? known
        : new LeaseFsException(ErrorCode.INTERNAL, String.valueOf(inner), null, inner);
  }

  public static boolean failedWith(Throwable failure, ErrorCode... codes) {
    return List.of(codes).contains(failureOf(failure).code());
  }

  public static CompletableFuture<Void> done() {
    return CompletableFuture.allOf();
  }

  /** Calls one of the callbacks when the future completes, or at once if it already has. */
  @SuppressWarnings("FutureReturnValueIgnored") // Both outcomes are handled.
  public static <T> void onDone(
      CompletableFuture<T> future, Consumer<T> value, Consumer<LeaseFsException> failed) {
    future.whenComplete((answer, failure) -> {
      if (failure != null) {
        failed.accept(failureOf(failure));
      } else {
        value.accept(answer);
      }
    });
  }

  /** Completes {@code to} with the outcome of {@code from}. */
  public static <T> void pass(CompletableFuture<T> from, CompletableFuture<T> to) {
    onDone(from, to::complete, to::completeExceptionally);
  }

  /** Discards the future's result or failure. */
  public static void ignore(CompletableFuture<?> future) {
    onDone(future, answer -> {}, failure -> {});
  }

  /** Returns a future with the same outcome that is completed by the executor. */
  public static <T> CompletableFuture<T> completeOn(Executor executor, CompletableFuture<T> from) {
    CompletableFuture<T> to = new CompletableFuture<>();
    onDone(
        from,
        value -> executor.execute(() -> to.complete(value)),
        failure -> executor.execute(() -> to.completeExceptionally(failure)));
    return to;
  }

  /** Starts a step, and turns an exception that it throws into a failed future. */
  public static <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> step) {
    try {
      return step.get();
    } catch (RuntimeException failure) {
      return failedFuture(failure);
    }
  }

  /** Completes with the future, whatever its outcome. */
  public static CompletableFuture<Void> whenOver(CompletableFuture<?> future) {
    return future.handle((value, failure) -> null);
  }

  /** Cleans up after the work, and returns the work's outcome even if the clean-up fails. */
  public static <T> CompletableFuture<T> andFinally(
      CompletableFuture<T> work, Supplier<CompletableFuture<?>> cleanUp) {
    return whenOver(whenOver(work).thenCompose(over -> cleanUp.get())).thenCompose(over -> work);
  }

  /** Continues when two requests that run at the same time have both succeeded. */
  public static <T, R> CompletableFuture<R> afterBoth(
      CompletableFuture<T> one,
      CompletableFuture<T> other,
      BiFunction<T, T, CompletableFuture<R>> next) {
    return CompletableFuture.allOf(one, other)
        .thenCompose(both -> next.apply(one.join(), other.join()));
  }

  /** The request's result, or nothing if it fails with one of these codes. */
  public static <T> CompletableFuture<Optional<T>> tolerate(
      CompletableFuture<T> request, ErrorCode... codes) {
    return request
        .thenApply(Optional::of)
        .exceptionallyCompose(failure ->
            failedWith(failure, codes) ? completedFuture(Optional.empty()) : failedFuture(failure));
  }

  /** Discards the request's result, and treats a failure with one of these codes as success. */
  public static CompletableFuture<Void> ignoreErrors(
      CompletableFuture<?> request, ErrorCode... codes) {
    return request
        .thenAccept(result -> {})
        .exceptionallyCompose(
            failure -> failedWith(failure, codes) ? done() : failedFuture(failure));
  }

  /**
   * For {@code exceptionallyCompose}: continues with the fallback after a failure with this code.
   */
  public static <T> Function<Throwable, CompletableFuture<T>> onError(
      ErrorCode code, Supplier<CompletableFuture<T>> fallback) {
    return failure -> failedWith(failure, code) ? fallback.get() : failedFuture(failure);
  }

  /** Runs a task for all items at once. Completes when all have ended. */
  public static <T> CompletableFuture<Void> forAll(
      Collection<T> items, Function<T, CompletableFuture<?>> task) {
    return CompletableFuture.allOf(items.stream().map(task).toArray(CompletableFuture<?>[]::new));
  }

  /** Runs a task for one item after another. */
  public static <T> CompletableFuture<Void> forEach(
      List<T> items, Function<T, CompletableFuture<?>> task) {
    Iterator<T> left = items.iterator();
    return repeat(() ->
        left.hasNext()
            ? task.apply(left.next()).thenApply(result -> true)
            : completedFuture(false));
  }

  /** Repeats a step while it returns true. Unlike recursion, this keeps no chain of futures. */
  public static CompletableFuture<Void> repeat(Supplier<CompletableFuture<Boolean>> step) {
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    repeat(step, end);
    return end.thenAccept(ended -> {});
  }

  private static void repeat(
      Supplier<CompletableFuture<Boolean>> step, CompletableFuture<Boolean> end) {
    onDone(
        done().thenCompose(ready -> step.get()),
        again -> {
          if (again) {
            repeat(step, end);
          } else {
            end.complete(true);
          }
        },
        end::completeExceptionally);
  }
}
