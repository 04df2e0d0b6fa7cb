package io.leasefs.client.file;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorCode;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Builds sequences of asynchronous steps. */
final class Steps {
  private Steps() {}

  static CompletableFuture<Void> done() {
    return CompletableFuture.completedFuture(null);
  }

  /** Completes with the future, whatever its outcome. */
  static CompletableFuture<Void> whenOver(CompletableFuture<?> future) {
    return future.handle((value, failure) -> null);
  }

  /** Starts a step, and turns an exception that it throws into a failed future. */
  static <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> step) {
    try {
      return step.get();
    } catch (RuntimeException failure) {
      return CompletableFuture.failedFuture(failure);
    }
  }

  /** Runs {@code last} after {@code first}, whose outcome is the result. */
  static <T> CompletableFuture<T> andFinally(
      CompletableFuture<T> first, Supplier<CompletableFuture<?>> last) {
    return whenOver(first).thenCompose(over -> whenOver(last.get())).thenCompose(over -> first);
  }

  static boolean failedWith(Throwable failure, ErrorCode code) {
    return Futures.failureOf(failure).code() == code;
  }
}
