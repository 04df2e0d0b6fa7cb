package io.leasefs.common.rpc.codec;

import com.google.protobuf.ProtocolMessageEnum;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/**
 * Maps the constants of a Java enum to those of a protobuf enum by name, ignoring the protobuf
 * prefix. Construction fails if the two differ. Immutable.
 */
public final class EnumTable<J extends Enum<J>, P extends Enum<P> & ProtocolMessageEnum> {
  private final Map<J, P> toProto;
  private final Map<P, J> toModel;

  public EnumTable(Class<J> model, Class<P> proto, String prefix) {
    EnumMap<J, P> forward = new EnumMap<>(model);
    EnumMap<P, J> back = new EnumMap<>(proto);
    for (J value : model.getEnumConstants()) {
      P twin = Enum.valueOf(proto, prefix + value.name());
      forward.put(value, twin);
      back.put(twin, value);
    }
    // UNSPECIFIED and UNRECOGNIZED have no Java constant.
    if (proto.getEnumConstants().length != forward.size() + 2) {
      throw new IllegalStateException(proto + " and " + model + " differ");
    }
    this.toProto = Collections.unmodifiableMap(forward);
    this.toModel = Collections.unmodifiableMap(back);
  }

  public P toProto(J value) {
    P twin = toProto.get(value);
    if (twin == null) {
      throw new IllegalStateException("no twin of " + value);
    }
    return twin;
  }

  /** Fails with INVALID_ARGUMENT for a constant that this version does not know. */
  public J toModel(P value) {
    J twin = toModel.get(value);
    if (twin == null) {
      throw ClusterCodec.unknown(value.getDeclaringClass().getSimpleName());
    }
    return twin;
  }
}
