package io.leasefs.common.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.Envelope;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.rpc.data.PayloadPool;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The client's end of a read or copy. It requests parts while the sink is ready, and cancels the
 * call when the sink is closed.
 */
final class RemoteRead<Q, P, E, H extends MessageLite> extends ClientCall.Listener<Envelope<H>> {
  private final RemoteCalls calls;
  private final String name;
  private final ClientCall<Q, Envelope<H>> call;
  private final ChunkApi.Sink<P> sink;
  private final Function<Envelope<H>, Optional<P>> part;
  private final Function<H, E> end;
  private final CompletableFuture<E> result = new CompletableFuture<>();
  private final AtomicBoolean due = new AtomicBoolean();
  private volatile @Nullable RuntimeException ownFailure;
  private @Nullable E ended; // Confined to the call's callbacks.

  /**
   * Creates the call.
   *
   * @param part decodes a part, and returns empty for the last message
   * @param end decodes the last message
   */
  RemoteRead(
      RemoteCalls calls,
      MethodDescriptor<Q, Envelope<H>> method,
      ChunkApi.Sink<P> sink,
      Function<Envelope<H>, Optional<P>> part,
      Function<H, E> end) {
    this.calls = calls;
    this.name = Methods.name(method);
    this.call = calls.streamingCall(method, CallOptions.DEFAULT);
    this.sink = sink;
    this.part = part;
    this.end = end;
  }

  CompletableFuture<E> start(Q request) {
    call.start(this, new Metadata());
    call.sendMessage(request);
    call.halfClose();
    sink.onReady(this::pull);
    pull();
    return result;
  }

  private void cancel(RuntimeException failure) {
    ownFailure = failure;
    call.cancel(failure.getMessage(), failure);
  }

  private void pull() {
    if (!sink.isOpen()) {
      cancel(
          new LeaseFsException(
              ErrorCode.OUTCOME_UNKNOWN, name + " at " + calls.address() + " was given up"));
    } else if (sink.isReady() && due.compareAndSet(false, true)) {
      call.request(1);
    }
  }

  @Override
  public void onMessage(Envelope<H> message) {
    due.set(false);
    try {
      Optional<P> found = part.apply(message);
      if (found.isPresent()) {
        sink.accept(found.get());
      } else {
        ended = end.apply(message.header());
      }
    } catch (RuntimeException e) {
      cancel(e);
      return;
    } finally {
      PayloadPool.release(message.payload());
    }
    pull();
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    RuntimeException own = ownFailure;
    E value = ended;
    if (own != null) {
      result.completeExceptionally(own);
    } else if (status.isOk() && value != null) {
      result.complete(value);
    } else {
      Status told =
          status.isOk() ? Status.INTERNAL.withDescription("it ended without an end") : status;
      result.completeExceptionally(
          StatusMapper.toModel(told, trailers, calls.address(), name, calls.timeoutNanos()));
    }
  }
}
