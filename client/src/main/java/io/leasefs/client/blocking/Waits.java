package io.leasefs.client.blocking;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;

/** Blocks for futures that have their own time limit. An interrupt ends the wait and stays set. */
public final class Waits {
  private Waits() {}

  /** Waits for an internal future of a request that changes nothing. */
  public static <T> T join(CompletableFuture<T> future) {
    return join(future, ErrorCode.TIMED_OUT);
  }

  private static <T> T join(CompletableFuture<T> future, ErrorCode ifInterrupted) {
    try {
      if (Callbacks.isCurrentThread() && !future.isDone()) {
        // Future.get would make the pool start a thread for every blocked callback.
        CountDownLatch done = new CountDownLatch(1);
        Futures.onDone(future, value -> done.countDown(), failure -> done.countDown());
        done.await();
      }
      return get(future);
    } catch (InterruptedException cause) {
      throw interrupted(ifInterrupted, cause);
    }
  }

  /** Waits for an internal future of a change, which may still take effect after an interrupt. */
  public static <T> T change(CompletableFuture<T> future) {
    return join(future, ErrorCode.OUTCOME_UNKNOWN);
  }

  /** Waits for a future that {@link Callbacks} completes. */
  public static <T> T delivered(CompletableFuture<T> future) {
    try {
      return get(future);
    } catch (InterruptedException cause) {
      throw interrupted(ErrorCode.OUTCOME_UNKNOWN, cause);
    }
  }

  private static <T> T get(CompletableFuture<T> future) throws InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException failed) {
      LeaseFsException failure = Futures.failureOf(failed);
      // A new exception carries the waiting thread's stack trace.
      throw failure.saying(Objects.requireNonNullElse(failure.getMessage(), failure.code().name()));
    }
  }

  public static LeaseFsException interrupted(ErrorCode code, InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new LeaseFsException(code, "interrupted while waiting for the cluster", null, cause);
  }
}
