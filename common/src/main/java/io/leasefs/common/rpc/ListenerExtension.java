package io.leasefs.common.rpc;

import io.grpc.ServerBuilder;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/** Adds server-only features to the listeners of {@link Servers}, without burdening the client. */
public interface ListenerExtension {
  /** Called for each listener before it starts; {@code services} are already in the builder. */
  void configure(ServerBuilder<?> builder, List<ServerServiceDefinition> services);
}
