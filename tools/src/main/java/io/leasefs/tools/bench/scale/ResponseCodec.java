package io.leasefs.tools.bench.scale;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.rpc.codec.ClusterCodec;

/** Encodes heartbeat responses, which a real master also does on its control loop. */
final class ResponseCodec {
  private ResponseCodec() {}

  static byte[] encode(Heartbeat.Response response) {
    return ClusterCodec.toProto(response).toByteArray();
  }
}
