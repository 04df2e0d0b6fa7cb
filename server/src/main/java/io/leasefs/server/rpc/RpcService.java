package io.leasefs.server.rpc;

import io.grpc.ServerServiceDefinition;
import java.util.List;

/** The services of one listener of {@link Servers}. */
public abstract class RpcService {
  public RpcService() {}

  public abstract List<ServerServiceDefinition> services();

  /** Returns the size of the largest accepted message. */
  public abstract int maxMessageBytes();
}
