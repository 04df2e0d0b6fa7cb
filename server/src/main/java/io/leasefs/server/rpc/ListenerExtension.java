package io.leasefs.server.rpc;

import io.grpc.ServerBuilder;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import java.util.List;

/** Adds server-only features to the listeners of {@link Servers}, without burdening the client. */
public interface ListenerExtension {
  /** Called for each listener before it starts; {@code services} are already in the builder. */
  default void configure(ServerBuilder<?> builder, List<ServerServiceDefinition> services) {}

  /** Returns tracers for every call, including those that arrive in a batch. */
  default List<ServerStreamTracer.Factory> tracers(List<ServerServiceDefinition> services) {
    return List.of();
  }
}
