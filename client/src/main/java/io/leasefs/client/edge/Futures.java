package io.leasefs.client.edge;

import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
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

  /** Turns to the fallback if a server is too old for the request, which then had no effect. */
  public static <T> CompletableFuture<T> ifUnsupported(
      CompletableFuture<T> request, Supplier<CompletableFuture<T>> fallback) {
    return request.exceptionallyCompose(failure ->
        failureOf(failure).reason() == ErrorReason.UNSUPPORTED ? fallback.get() : request);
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
}
