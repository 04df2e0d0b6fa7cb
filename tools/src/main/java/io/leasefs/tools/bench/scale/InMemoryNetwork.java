package io.leasefs.tools.bench.scale;

import static java.util.Objects.requireNonNull;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.edge.Network;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.ForwardingClusterApi;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.Registration;
import io.leasefs.common.model.ServerAddress;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Carries calls and heartbeats to the masters of an {@link InMemoryGroup}, and their replies back.
 */
final class InMemoryNetwork implements Network {
  private final Timeline time;
  private final InMemoryGroup group;
  private long responseBytes;

  InMemoryNetwork(Timeline time, InMemoryGroup group) {
    this.time = time;
    this.group = group;
  }

  /** The encoded size of all heartbeat responses so far. */
  long responseBytes() {
    return responseBytes;
  }

  @Override
  public MasterApi master(ServerAddress address) {
    return remote(MasterApi.class, group.at(address), group.at(address).clients);
  }

  @Override
  public AdminApi admin(ServerAddress address) {
    return remote(AdminApi.class, group.at(address), group.at(address).operators);
  }

  @Override
  public ChunkApi chunkServer(ServerAddress address) {
    throw new UnsupportedOperationException("synthetic chunkservers store no data");
  }

  @Override
  public void close() {}

  ClusterApi cluster(ServerAddress address) {
    InMemoryGroup.Node node = group.at(address);
    return new ForwardingClusterApi(node.chunkservers) {
      @Override
      public CompletableFuture<Registration.Response> register(Registration.Request request) {
        return call(node, () -> node.chunkservers.register(request));
      }

      @Override
      public HeartbeatStream heartbeat(
          Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
        Futures.ignore(node.killed.thenRun(() -> broken.accept("the master was killed")));
        return node.chunkservers.heartbeat(
            response -> {
              responseBytes += ResponseCodec.encode(response).length;
              // Sending a heartbeat only queues it, so the response takes the whole round trip.
              time.after(2 * Timeline.LATENCY_NANOS, () -> responses.accept(response));
            },
            broken);
      }
    };
  }

  private <A> A remote(Class<A> type, InMemoryGroup.Node node, A api) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> call(node, () -> invoke(method, api, arguments))));
  }

  private static CompletableFuture<?> invoke(Method method, Object api, Object[] arguments) {
    try {
      return (CompletableFuture<?>) requireNonNull(method.invoke(api, arguments));
    } catch (InvocationTargetException e) {
      return CompletableFuture.failedFuture(e.getTargetException());
    } catch (IllegalAccessException e) {
      throw new IllegalArgumentException(method + " is not public", e);
    }
  }

  private <T> CompletableFuture<T> call(
      InMemoryGroup.Node node, Supplier<CompletableFuture<? extends T>> handler) {
    CompletableFuture<T> reply = new CompletableFuture<>();
    node.after(
        Timeline.LATENCY_NANOS,
        () ->
            Futures.onDone(
                handler.get(),
                value -> time.send(() -> reply.complete(value)),
                failure -> time.send(() -> reply.completeExceptionally(failure))));
    return reply;
  }
}
