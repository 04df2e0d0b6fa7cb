package io.leasefs.common.rpc.table;

import io.grpc.stub.ServerCallStreamObserver;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.codec.StatusMapper;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Sends the result of an asynchronous API method as the reply to a unary call. */
public final class UnaryReply {
  private UnaryReply() {}

  /**
   * Replies once, on the thread that completes the result.
   *
   * @param call the method's name, for the log
   */
  static <T, R> void send(
      ServerCallStreamObserver<R> reply,
      String call,
      CompletableFuture<T> result,
      Function<? super T, ? extends R> toProto) {
    var unused =
        result.whenComplete((value, failure) -> {
          if (result.isCancelled() && reply.isCancelled()) {
            return;
          }
          R message;
          try {
            if (failure != null) {
              reply.onError(StatusMapper.toException(failure, call));
              return;
            }
            message = toProto.apply(value);
          } catch (RuntimeException e) {
            reply.onError(StatusMapper.toException(e, call));
            return;
          }
          reply.onNext(message);
          reply.onCompleted();
        });
  }

  /** Calls an API method. An exception counts as a failed result. */
  public static <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> work) {
    try {
      return work.get();
    } catch (IllegalArgumentException e) {
      return CompletableFuture.failedFuture(invalid(e));
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Runs a task, and reports an invalid value as the sender's error. */
  public static void checked(Runnable task) {
    try {
      task.run();
    } catch (IllegalArgumentException e) {
      throw invalid(e);
    }
  }

  private static LeaseFsException invalid(IllegalArgumentException e) {
    return new LeaseFsException(
        ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), null, e);
  }
}
