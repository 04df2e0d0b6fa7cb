package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.ClientDescription;
import io.leasefs.proto.v1.ClientDescriptionProto;

/** Converts what a client says about itself. */
public final class ClientsCodec {

  private ClientsCodec() {}

  public static ClientDescriptionProto toProto(ClientDescription description) {
    return ClientDescriptionProto.newBuilder()
        .setHost(description.host())
        .setPid(description.pid())
        .setUser(description.user())
        .setProgram(description.program())
        .setDetail(description.detail())
        .setRelease(description.release())
        .setAgeMillis(description.ageMillis())
        .build();
  }

  public static ClientDescription toModel(ClientDescriptionProto proto) {
    return new ClientDescription(
        proto.getHost(),
        proto.getPid(),
        proto.getUser(),
        proto.getProgram(),
        proto.getDetail(),
        proto.getRelease(),
        proto.getAgeMillis());
  }
}
