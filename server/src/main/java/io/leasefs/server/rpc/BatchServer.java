package io.leasefs.server.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.leasefs.common.rpc.channel.BatchSender;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.data.DataConnection;
import io.leasefs.proto.v1.BatchServiceGrpc;
import io.leasefs.proto.v1.CallBatch;
import io.leasefs.proto.v1.CallProto;
import io.leasefs.proto.v1.ReplyBatch;
import io.leasefs.proto.v1.ReplyProto;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The server's end of a stream of batched calls. Each call goes to its ordinary handler with the
 * stream's headers and attributes, so interceptors of the given service apply to it. Those of the
 * listener see only the stream.
 */
final class BatchServer implements ServerStream.Inbound<CallBatch> {

  /** Leaves room for the envelope in the 16 MiB that a client accepts. */
  private static final int MAX_RESPONSE_BYTES = (16 << 20) - 64;

  /** A larger reply is always written by the network thread. */
  private static final int MAX_LONE_BYTES = 16 << 10;

  private final Map<String, ServerMethodDefinition<?, ?>> methods;
  private final List<ServerStreamTracer.Factory> tracers;
  private final Attributes attributes;
  private final Metadata headers;
  private final BatchSender<ReplyProto> replies;
  private final Map<Long, Call<?, ?>> running = new ConcurrentHashMap<>();

  /** Counts the calls of all streams of this listener. */
  private final AtomicLong arrivals;

  private BatchServer(
      AtomicLong arrivals,
      Map<String, ServerMethodDefinition<?, ?>> methods,
      List<ServerStreamTracer.Factory> tracers,
      Attributes attributes,
      Metadata headers,
      ServerStream<CallBatch, ReplyBatch> stream) {
    this.methods = methods;
    this.tracers = tracers;
    this.attributes = attributes;
    this.headers = headers;
    this.arrivals = arrivals;
    Consumer<List<ReplyProto>> send =
        batch -> stream.send(ReplyBatch.newBuilder().addAllReplies(batch).build());
    DataConnection direct = attributes.get(DataConnection.OF_CALL);
    if (direct == null) {
      replies = BatchSender.overGrpc(Runnable::run, send);
    } else {
      direct.sendLargeReplies();
      replies = BatchSender.over(direct, send);
    }
  }

  /** Returns a batch service for the methods that may be batched, if there are any. */
  static Optional<ServerServiceDefinition> of(
      List<ServerServiceDefinition> services, List<ServerStreamTracer.Factory> tracers) {
    Map<String, ServerMethodDefinition<?, ?>> methods =
        services.stream()
            .flatMap(service -> service.getMethods().stream())
            .filter(method -> Methods.isBatched(method.getMethodDescriptor()))
            .collect(
                Collectors.toMap(
                    method -> Methods.name(method.getMethodDescriptor()), method -> method));
    if (methods.isEmpty()) {
      return Optional.empty();
    }
    AtomicLong arrivals = new AtomicLong();
    ServerCallHandler<CallBatch, ReplyBatch> handler =
        (call, headers) -> {
          Function<ServerStream<CallBatch, ReplyBatch>, ServerStream.Inbound<CallBatch>> opener =
              stream ->
                  new BatchServer(
                      arrivals, methods, tracers, call.getAttributes(), headers, stream);
          return ServerStream.handler("Calls", opener).startCall(call, headers);
        };
    return Optional.of(
        ServerServiceDefinition.builder(BatchServiceGrpc.getServiceDescriptor())
            .addMethod(BatchServiceGrpc.getCallsMethod(), handler)
            .build());
  }

  @Override
  public void accept(CallBatch batch) {
    if (batch.getCallsCount() > 2 * Methods.MAX_BATCHED_CALLS) {
      throw new IllegalArgumentException(
          "a batch of " + batch.getCallsCount() + " calls is too large");
    }
    for (CallProto call : batch.getCallsList()) {
      ServerMethodDefinition<?, ?> method = methods.get(call.getMethod());
      if (call.getCancel()) {
        cancel(call.getId());
      } else if (method == null) {
        replies.add(failure(call.getId(), Status.UNIMPLEMENTED, new Metadata()));
      } else if (running.size() >= Methods.MAX_BATCHED_CALLS || running.containsKey(call.getId())) {
        throw new IllegalArgumentException("too many unanswered calls, or a repeated call id");
      } else {
        new Call<>(call.getId(), method).start(call.getRequest());
      }
    }
  }

  private void cancel(long id) {
    Call<?, ?> call = running.remove(id);
    if (call != null) {
      call.cancel();
    }
  }

  private static ReplyProto failure(long id, Status status, Metadata trailers) {
    ByteString error = StatusProto.fromStatusAndTrailers(status, trailers).toByteString();
    return ReplyProto.newBuilder().setId(id).setError(error).build();
  }

  @Override
  public void close() {
    running.keySet().forEach(this::cancel);
  }

  private final class Call<Q, R> extends ServerCall<Q, R> {
    private final long id;
    private final long arrival = arrivals.incrementAndGet();
    private final ServerMethodDefinition<Q, R> method;
    private final List<ServerStreamTracer> traces = new ArrayList<>(1);
    private @Nullable Listener<Q> listener;
    private ByteString response = ByteString.EMPTY;
    private volatile boolean cancelled;

    Call(long id, ServerMethodDefinition<Q, R> method) {
      this.id = id;
      this.method = method;
    }

    void start(ByteString bytes) {
      for (ServerStreamTracer.Factory factory : tracers) {
        ServerStreamTracer trace =
            factory.newServerStreamTracer(getMethodDescriptor().getFullMethodName(), headers);
        trace.inboundWireSize(bytes.size());
        traces.add(trace);
      }
      running.put(id, this);
      try {
        Q request = Methods.parse(getMethodDescriptor().getRequestMarshaller(), bytes);
        listener = method.getServerCallHandler().startCall(this, headers);
        listener.onMessage(request);
        listener.onHalfClose();
      } catch (InvalidProtocolBufferException e) {
        close(Status.INVALID_ARGUMENT.withDescription("malformed request"), new Metadata());
      }
    }

    void cancel() {
      cancelled = true;
      traces.forEach(trace -> trace.streamClosed(Status.CANCELLED));
      if (listener != null) {
        listener.onCancel();
      }
    }

    @Override
    public void sendMessage(R message) {
      response = ((MessageLite) message).toByteString();
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!running.remove(id, this)) {
        return;
      }
      for (ServerStreamTracer trace : traces) {
        trace.outboundWireSize(response.size());
        trace.streamClosed(status);
      }
      // The thread that applies the log may be here. A busy master cannot spare it for writing.
      if (arrival == arrivals.get() && response.size() <= MAX_LONE_BYTES) {
        replies.addLone(reply(status, trailers));
      } else {
        replies.add(reply(status, trailers));
      }
    }

    private ReplyProto reply(Status status, Metadata trailers) {
      if (!status.isOk()) {
        return failure(id, status, trailers);
      }
      if (response.size() > MAX_RESPONSE_BYTES) {
        return failure(
            id, Status.RESOURCE_EXHAUSTED.withDescription("the response exceeds 16 MiB"), trailers);
      }
      return ReplyProto.newBuilder().setId(id).setResponse(response).build();
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata unused) {}

    @Override
    public boolean isCancelled() {
      return cancelled;
    }

    @Override
    public Attributes getAttributes() {
      return attributes;
    }

    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
      return method.getMethodDescriptor();
    }
  }
}
