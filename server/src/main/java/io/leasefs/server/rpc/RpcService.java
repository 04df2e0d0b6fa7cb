package io.leasefs.server.rpc;

import io.grpc.ServerServiceDefinition;
import io.leasefs.common.api.DiagnosticsApi;
import io.leasefs.common.rpc.table.DiagnosticsRpcs;
import java.util.List;
import java.util.stream.Stream;

/** The services of one listener of {@link Servers}. */
public abstract class RpcService {
  private final int maxMessageBytes;

  protected RpcService(int maxMessageBytes) {
    this.maxMessageBytes = maxMessageBytes;
  }

  public abstract List<ServerServiceDefinition> services();

  /** Returns the size of the largest accepted message. */
  public final int maxMessageBytes() {
    return maxMessageBytes;
  }

  /** Returns these services together with the diagnostics. */
  public final RpcService with(DiagnosticsApi diagnostics) {
    return with(DiagnosticsRpcs.TABLE.bind(diagnostics).build());
  }

  /** Returns these services together with one more. */
  public final RpcService with(ServerServiceDefinition added) {
    List<ServerServiceDefinition> all =
        Stream.concat(services().stream(), Stream.of(added)).toList();
    return new RpcService(maxMessageBytes) {
      @Override
      public List<ServerServiceDefinition> services() {
        return all;
      }
    };
  }
}
