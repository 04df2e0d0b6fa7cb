package io.leasefs.common.rpc.codec;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Eviction;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.proto.v1.EvictClientResponse;
import io.leasefs.proto.v1.EvictionStageProto;
import java.util.Optional;

/** Converts the messages that evict a client. */
public final class EvictionCodec {
  private static final EnumTable<Eviction.Stage, EvictionStageProto> STAGE =
      new EnumTable<>(Eviction.Stage.class, EvictionStageProto.class, "EVICTION_STAGE_");

  private EvictionCodec() {}

  public static EvictClientRequest toProto(Eviction.Request request) {
    EvictClientRequest.Builder to =
        EvictClientRequest.newBuilder()
            .setClient(request.client().toString())
            .setWaitNanos(request.waitNanos());
    request.known().map(STAGE::toProto).ifPresent(to::setKnown);
    return to.build();
  }

  public static Eviction.Request toModel(EvictClientRequest from) {
    if (from.getClient().length() != ClientKey.DIGITS) {
      throw invalid("a client's id has " + ClientKey.DIGITS + " hexadecimal digits");
    }
    return new Eviction.Request(
        ClientKey.first(from.getClient()),
        from.hasKnown() ? Optional.of(STAGE.toModel(from.getKnown())) : Optional.empty(),
        from.getWaitNanos());
  }

  public static EvictClientResponse toProto(Eviction eviction) {
    return EvictClientResponse.newBuilder()
        .setStage(STAGE.toProto(eviction.stage()))
        .setRemainingNanos(eviction.remainingNanos())
        .setSubject(eviction.subject())
        .build();
  }

  public static Eviction toModel(EvictClientResponse from) {
    return new Eviction(
        STAGE.toModel(from.getStage()), from.getRemainingNanos(), from.getSubject());
  }
}
