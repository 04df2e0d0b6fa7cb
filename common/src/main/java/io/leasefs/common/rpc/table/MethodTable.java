package io.leasefs.common.rpc.table;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.rpc.codec.ProtoEnums;
import io.leasefs.proto.v1.FileStatusProto;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The unary methods of one gRPC service. An entry says who may call it, how the server calls the
 * API and how the result is encoded and decoded; the client method next to it builds the request. A
 * new RPC needs only these two declarations. Filled during class initialization and read-only
 * afterwards.
 *
 * @param <A> the API that the service exposes
 */
public final class MethodTable<A> {
  /** The client's end of one method. */
  public interface Rpc<Q, T> {
    /** Calls the method; the server may wait for {@code waitNanos} on top of the timeout. */
    CompletableFuture<T> call(RemoteCalls calls, Q request, long waitNanos);

    default CompletableFuture<T> call(RemoteCalls calls, Q request) {
      return call(calls, request, 0);
    }
  }

  private interface Binding<A> {
    void addTo(ServerServiceDefinition.Builder builder, A api, Consumer<Object> check);
  }

  private final String service;
  private final boolean cancelsAbandoned;
  private final List<Binding<A>> bindings = new ArrayList<>();
  private final Map<String, Access> accessByMethod = new HashMap<>();

  /**
   * Creates an empty table.
   *
   * @param cancelsAbandoned whether the API's future is cancelled when the caller disconnects or
   *     its deadline passes; the API must then return a separate future for each call
   */
  MethodTable(String service, boolean cancelsAbandoned) {
    this.service = service;
    this.cancelsAbandoned = cancelsAbandoned;
  }

  <Q, R, T> Rpc<Q, T> add(
      MethodDescriptor<Q, R> method,
      Access access,
      BiFunction<A, Q, CompletableFuture<T>> serve,
      Function<T, R> encode,
      Function<R, T> decode) {
    String name = Methods.name(method);
    accessByMethod.put(method.getFullMethodName(), access);
    bindings.add((builder, api, check) ->
        builder.addMethod(
            method,
            ServerCalls.asyncUnaryCall((request, observer) -> {
              ServerCallStreamObserver<R> reply = (ServerCallStreamObserver<R>) observer;
              CompletableFuture<T> result =
                  UnaryReply.start(() -> {
                    check.accept(request);
                    return serve.apply(api, request);
                  });
              if (cancelsAbandoned) {
                reply.setOnCancelHandler(() -> result.cancel(false));
              }
              UnaryReply.send(reply, name, result, encode);
            })));
    return (calls, request, waitNanos) -> calls.unary(method, request, waitNanos, decode);
  }

  /** Adds a method whose result is the generated message. */
  <Q, R extends Message> Rpc<Q, R> add(
      MethodDescriptor<Q, R> method, Access access, BiFunction<A, Q, CompletableFuture<R>> serve) {
    return add(method, access, serve, response -> response, ProtoEnums::requireKnown);
  }

  /** Adds a method that returns nothing, which is sent as an empty response. */
  <Q, R> Rpc<Q, Void> addVoid(
      MethodDescriptor<Q, R> method,
      Access access,
      BiFunction<A, Q, CompletableFuture<Void>> serve) {
    R empty = Methods.emptyMessage(method.getResponseMarshaller());
    return add(method, access, serve, nothing -> empty, MethodTable::nothing);
  }

  /** Adds a method that returns the status of a file. */
  <Q> Rpc<Q, FileStatus> addStatus(
      MethodDescriptor<Q, FileStatusProto> method,
      Access access,
      BiFunction<A, Q, CompletableFuture<FileStatus>> serve) {
    return add(method, access, serve, ProtoCodec::toProto, ProtoCodec::toModel);
  }

  /** Returns who may call each method, by its full name. */
  public Map<String, Access> access() {
    return Map.copyOf(accessByMethod);
  }

  /** Binds the server's end of all methods. The caller adds the streaming ones. */
  public ServerServiceDefinition.Builder bind(A api) {
    return bind(api, request -> {});
  }

  /** Binds the methods behind a check, which refuses a request by throwing. */
  public ServerServiceDefinition.Builder bind(A api, Consumer<Object> check) {
    ServerServiceDefinition.Builder builder = ServerServiceDefinition.builder(service);
    bindings.forEach(binding -> binding.addTo(builder, api, check));
    return builder;
  }

  @SuppressWarnings("NullAway") // null is the only value of Void
  private static Void nothing(Object response) {
    return null;
  }
}
