package io.leasefs.common.rpc.channel;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.codec.DataMessages;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.rpc.tls.ExpectedPeer;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.BatchServiceGrpc;
import io.leasefs.proto.v1.CallBatch;
import io.leasefs.proto.v1.ReplyBatch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Makes calls to one address. Thread-safe; never blocks. Replies arrive on network threads. */
public final class RemoteCalls {
  private final Channels channels;
  private final ServerAddress address;
  private final long timeoutNanos;
  private final int maxMessageBytes;
  private final @Nullable Metadata callee;
  private final ExpectedPeer server;
  private final Callee identity;
  private volatile @Nullable LongAdder receivedBytes;
  private final BatchClient batches = new BatchClient(this);

  /** Sends headers that name the intended server; see {@code ServerIdentity}. */
  public RemoteCalls(
      Channels channels,
      ServerAddress address,
      long timeoutNanos,
      int maxMessageBytes,
      @Nullable Metadata callee,
      ExpectedPeer server) {
    if (timeoutNanos <= 0) {
      throw new IllegalArgumentException("timeoutNanos " + timeoutNanos);
    }
    this.channels = channels;
    this.address = address;
    this.timeoutNanos = timeoutNanos;
    this.maxMessageBytes = maxMessageBytes;
    this.callee = callee;
    this.server = server;
    this.identity = new Callee(address, server, String.valueOf(callee));
  }

  /** Identifies the server that these calls are meant for. */
  record Callee(ServerAddress address, ExpectedPeer certificate, String headers) {}

  Callee callee() {
    return identity;
  }

  boolean isToMaster() {
    return server.role() == Role.MASTER;
  }

  public ServerAddress address() {
    return address;
  }

  public Channels channels() {
    return channels;
  }

  public Connection connection() {
    return channels.to(address, server, /* bulk= */ false);
  }

  /** Counts what arrives from this address in data calls, on both transports. */
  public LongAdder receivedBytes() {
    LongAdder counter = receivedBytes;
    if (counter == null) {
      counter = channels.receivedBytes(address);
      receivedBytes = counter;
    }
    return counter;
  }

  public long timeoutNanos() {
    return timeoutNanos;
  }

  /**
   * Makes a unary call.
   *
   * @param extraNanos how long the server may wait, in addition to the timeout
   */
  public <Q, R, T> CompletableFuture<T> unary(
      MethodDescriptor<Q, R> method,
      Q request,
      long extraNanos,
      Function<? super R, ? extends T> toModel) {
    long deadlineNanos = timeoutNanos + Math.max(0, Math.min(extraNanos, Long.MAX_VALUE / 4));
    UnaryAnswer<R, T> answer = new UnaryAnswer<>(toModel, Methods.name(method), deadlineNanos);
    DataClient data = channels.dataClient(method);
    ClientCall<Q, R> call =
        data == null ? null : data.tryUnary(this, method, within(deadlineNanos));
    if (call == null) {
      if (batches.tryCall(method, request, deadlineNanos, answer)) {
        return answer.result;
      }
      call = call(method, within(deadlineNanos));
    }
    call.start(answer, new Metadata());
    call.request(2);
    call.sendMessage(request);
    call.halfClose();
    cancelWith(answer.result, call);
    return answer.result;
  }

  private static void cancelWith(CompletableFuture<?> result, ClientCall<?, ?> call) {
    var unused =
        result.whenComplete((value, failure) -> {
          if (result.isCancelled()) {
            call.cancel("the caller gave up", null);
          }
        });
  }

  private static CallOptions within(long nanos) {
    return CallOptions.DEFAULT.withDeadlineAfter(nanos, TimeUnit.NANOSECONDS);
  }

  public <Q, R> ClientStream<Q, R> stream(
      MethodDescriptor<Q, R> method,
      int readyBytes,
      Consumer<R> messages,
      Consumer<String> broken) {
    ClientStream<Q, R> stream =
        new ClientStream<>(
            streamingCall(method, CallOptions.DEFAULT.withOnReadyThreshold(readyBytes)),
            address,
            messages,
            broken);
    stream.start();
    return stream;
  }

  /** Creates a call over the data protocol if possible, and otherwise over gRPC. */
  public <Q, R> ClientCall<Q, R> streamingCall(MethodDescriptor<Q, R> method, CallOptions options) {
    DataClient data = channels.dataClient(method);
    return data == null ? call(method, options) : data.stream(this, method, options);
  }

  /**
   * Creates a stream of batched calls, on a master's direct port if possible. That port carries no
   * headers, so a caller that acts for another user or accepts stale lookups stays with gRPC.
   */
  ClientCall<CallBatch, ReplyBatch> batchStream() {
    DataClient data = isToMaster() && callee == null ? channels.dataClient() : null;
    return data == null
        ? call(BatchServiceGrpc.getCallsMethod(), CallOptions.DEFAULT)
        : data.stream(this, BatchServiceGrpc.getCallsMethod(), CallOptions.DEFAULT);
  }

  /** Creates a gRPC call. */
  public <Q, R> ClientCall<Q, R> call(MethodDescriptor<Q, R> method, CallOptions options) {
    CallOptions named = callee == null ? options : options.withOption(Connection.CALLEE, callee);
    boolean bulk = DataMessages.isBulk(method);
    if (bulk) {
      named = named.withStreamTracerFactory(Traffic.receivedInto(receivedBytes()));
    }
    return channels
        .to(address, server, bulk)
        .newCall(method, named.withMaxInboundMessageSize(maxMessageBytes));
  }

  /** Completes a future with the reply. */
  private final class UnaryAnswer<R, T> extends ClientCall.Listener<R> {
    final CompletableFuture<T> result = new CompletableFuture<>();
    private final Function<? super R, ? extends T> toModel;
    private final String name;
    private final long deadlineNanos;
    private @Nullable R message;

    UnaryAnswer(Function<? super R, ? extends T> toModel, String name, long deadlineNanos) {
      this.toModel = toModel;
      this.name = name;
      this.deadlineNanos = deadlineNanos;
    }

    @Override
    public void onMessage(R received) {
      message = received;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      R received = message;
      if (!status.isOk() || received == null) {
        result.completeExceptionally(
            StatusMapper.toModel(status, trailers, address, name, deadlineNanos));
        return;
      }
      T value;
      try {
        value = toModel.apply(received);
      } catch (RuntimeException e) {
        result.completeExceptionally(
            new LeaseFsException(
                ErrorCode.INTERNAL,
                address + " sent an answer to " + name + " that makes no sense: " + e.getMessage(),
                null,
                e));
        return;
      }
      result.complete(value);
    }
  }
}
