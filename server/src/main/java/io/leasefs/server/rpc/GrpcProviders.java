package io.leasefs.server.rpc;

import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverRegistry;

/** The parts of gRPC that it otherwise reads from its jars at the first connection. */
public final class GrpcProviders {
  private GrpcProviders() {}

  /** Loads them now. gRPC ignores the context class loader when it looks for them. */
  public static void load() {
    var _ = LoadBalancerRegistry.getDefaultRegistry();
    var _ = NameResolverRegistry.getDefaultRegistry();
  }
}
