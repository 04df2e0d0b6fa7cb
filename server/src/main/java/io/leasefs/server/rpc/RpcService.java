package io.leasefs.server.rpc;

import io.grpc.ServerServiceDefinition;
import io.leasefs.common.api.DiagnosticsApi;
import io.leasefs.common.rpc.table.DiagnosticsRpcs;
import java.util.ArrayList;
import java.util.List;

/** The services of one listener of {@link Servers}. */
public abstract class RpcService {
  public RpcService() {}

  public abstract List<ServerServiceDefinition> services();

  /** Returns the size of the largest accepted message. */
  public abstract int maxMessageBytes();

  /** Returns these services together with the diagnostics. */
  public final RpcService with(DiagnosticsApi diagnostics) {
    RpcService base = this;
    return new RpcService() {
      @Override
      public List<ServerServiceDefinition> services() {
        List<ServerServiceDefinition> all = new ArrayList<>(base.services());
        all.add(DiagnosticsRpcs.TABLE.bind(diagnostics).build());
        return all;
      }

      @Override
      public int maxMessageBytes() {
        return base.maxMessageBytes();
      }
    };
  }
}
