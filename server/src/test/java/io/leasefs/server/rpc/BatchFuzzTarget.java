package io.leasefs.server.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.fixture.SampleMessages;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.table.LockRpcs;
import io.leasefs.common.rpc.table.MasterRpcs;
import io.leasefs.proto.v1.CallBatch;
import io.leasefs.proto.v1.ReplyBatch;
import io.leasefs.proto.v1.ReplyProto;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A batch of calls, through {@link BatchServer} and the request decoder of every method in it. */
public final class BatchFuzzTarget implements Supplier<List<byte[]>>, Consumer<byte[]> {
  private final List<ServerServiceDefinition> services;
  private final ServerMethodDefinition<?, ?> calls;

  public BatchFuzzTarget() {
    MasterApi silent =
        (MasterApi)
            Proxy.newProxyInstance(
                MasterApi.class.getClassLoader(),
                new Class<?>[] {MasterApi.class},
                (proxy, method, arguments) -> new CompletableFuture<>());
    services = List.of(MasterRpcs.TABLE.bind(silent).build(), LockRpcs.TABLE.bind(silent).build());
    calls = BatchServer.of(services, List.of()).orElseThrow().getMethods().iterator().next();
  }

  @Override
  public List<byte[]> get() {
    return services.stream()
        .flatMap(service -> service.getMethods().stream())
        .map(method -> batch(method.getMethodDescriptor()))
        .toList();
  }

  private static byte[] batch(MethodDescriptor<?, ?> method) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
    CallBatch.Builder batch = CallBatch.newBuilder();
    for (int id = 0; id < 3; id++) {
      batch
          .addCallsBuilder()
          .setId(id)
          .setMethod(Methods.name(method))
          .setRequest(
              SampleMessages.of((Message) marshaller.getMessagePrototype(), id).toByteString());
    }
    return batch.build().toByteArray();
  }

  @Override
  public void accept(byte[] input) {
    serve(calls, input);
  }

  private static <Q, R> void serve(ServerMethodDefinition<Q, R> method, byte[] input) {
    Q batch;
    try {
      batch =
          Methods.parse(
              method.getMethodDescriptor().getRequestMarshaller(), ByteString.copyFrom(input));
    } catch (InvalidProtocolBufferException malformed) {
      return;
    }
    Replies<Q, R> replies = new Replies<>(method.getMethodDescriptor());
    ServerCall.Listener<Q> stream =
        method.getServerCallHandler().startCall(replies, new Metadata());
    stream.onMessage(batch);
    stream.onHalfClose();
    for (Status status : replies.statuses) {
      if (status.getCode() == Status.Code.INTERNAL || status.getCode() == Status.Code.UNKNOWN) {
        throw new AssertionError(status);
      }
    }
  }

  /** Collects the statuses of failed calls and of the stream. */
  private static final class Replies<Q, R> extends ServerCall<Q, R> {
    private final List<Status> statuses = new ArrayList<>();
    private final MethodDescriptor<Q, R> method;

    Replies(MethodDescriptor<Q, R> method) {
      this.method = method;
    }

    @Override
    public void sendMessage(R message) {
      for (ReplyProto reply : ((ReplyBatch) message).getRepliesList()) {
        try {
          var error = com.google.rpc.Status.parseFrom(reply.getError());
          statuses.add(Status.fromCodeValue(error.getCode()).withDescription(error.getMessage()));
        } catch (InvalidProtocolBufferException e) {
          statuses.add(Status.INTERNAL.withCause(e));
        }
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      statuses.add(status);
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
      return method;
    }
  }
}
