package io.leasefs.csi.rpc;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.csi.volume.RefusedException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers calls, with the status codes that CSI prescribes for failures. */
final class Replies {
  private static final Logger LOG = LoggerFactory.getLogger(Replies.class);

  /** Bounds the threads that block while the cluster does not answer. */
  private static final Semaphore CALLS = new Semaphore(256);

  /** Computes the response to one call. */
  interface Handler<Q, R> {
    R handle(Q request) throws IOException;
  }

  private Replies() {}

  /** Fails unless there is an answer to every method of the service. */
  static ServerServiceDefinition service(
      ServiceDescriptor service, ServerMethodDefinition<?, ?>... answers) {
    ServerServiceDefinition.Builder builder = ServerServiceDefinition.builder(service);
    List.of(answers).forEach(builder::addMethod);
    return builder.build();
  }

  static <Q, R> ServerMethodDefinition<Q, R> answer(
      MethodDescriptor<Q, R> method, Handler<Q, R> handler) {
    return ServerMethodDefinition.create(
        method,
        ServerCalls.asyncUnaryCall((request, reply) -> send(reply, () -> handler.handle(request))));
  }

  static <T> void send(StreamObserver<T> reply, Callable<T> call) {
    if (!CALLS.tryAcquire()) {
      reply.onError(Status.UNAVAILABLE.withDescription("too many calls in progress").asException());
      return;
    }
    T response;
    try {
      response = call.call();
    } catch (Exception failure) {
      reply.onError(status(failure).asException());
      return;
    } finally {
      CALLS.release();
    }
    reply.onNext(response);
    reply.onCompleted();
  }

  private static Status status(Exception failure) {
    return switch (failure) {
      case StatusRuntimeException forwarded -> forwarded.getStatus();
      case LeaseFsException known ->
          status(known.code())
              .withDescription(
                  known.getMessage() + (known.hint() == null ? "" : "; " + known.hint()));
      case RefusedException refused -> status(refused.kind()).withDescription(refused.getMessage());
      case IOException local -> Status.INTERNAL.withDescription(local.toString());
      default -> {
        LOG.error("call failed", failure);
        yield Status.INTERNAL.withDescription(failure.toString());
      }
    };
  }

  private static Status status(RefusedException.Kind kind) {
    return switch (kind) {
      case OUT_OF_RANGE -> Status.OUT_OF_RANGE;
      case FAILED_PRECONDITION -> Status.FAILED_PRECONDITION;
    };
  }

  /** After UNAVAILABLE, Kubernetes assumes that the call may have had an effect, and repeats it. */
  private static Status status(ErrorCode code) {
    return switch (code) {
      case NOT_FOUND, NOT_A_DIRECTORY -> Status.NOT_FOUND;
      case ALREADY_EXISTS -> Status.ALREADY_EXISTS;
      case INVALID_ARGUMENT, INVALID_PATH -> Status.INVALID_ARGUMENT;
      case PERMISSION -> Status.PERMISSION_DENIED;
      case NOT_EMPTY -> Status.FAILED_PRECONDITION;
      case NO_SPACE, QUOTA_EXCEEDED -> Status.RESOURCE_EXHAUSTED;
      case BUSY -> Status.ABORTED;
      default -> Status.UNAVAILABLE;
    };
  }
}
