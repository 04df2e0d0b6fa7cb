package io.leasefs.common.rpc;

import io.grpc.ServerServiceDefinition;
import java.util.List;

/** The services of one listener of {@link Servers}. */
public abstract class RpcService {
  RpcService() {}

  abstract List<ServerServiceDefinition> services();

  /** Returns the size of the largest accepted message. */
  abstract int maxMessageBytes();
}
