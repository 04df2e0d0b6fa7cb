package io.leasefs.common.rpc.codec;

import com.google.protobuf.ProtocolMessageEnum;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/**
 * Maps the constants of a Java enum to those of a protobuf enum by name, ignoring the protobuf
 * prefix. Construction fails if the two differ. Immutable.
 */
public final class EnumTable<J extends Enum<J>, P extends Enum<P> & ProtocolMessageEnum> {
  private final Map<J, P> toProto;
  private final Map<P, J> toModel;

  public EnumTable(Class<J> model, Class<P> proto, String prefix) {
    toProto = new EnumMap<>(model);
    toModel = new EnumMap<>(proto);
    for (J value : model.getEnumConstants()) {
      P twin = Enum.valueOf(proto, prefix + value.name());
      toProto.put(value, twin);
      toModel.put(twin, value);
    }
    // UNSPECIFIED and UNRECOGNIZED have no Java constant.
    if (proto.getEnumConstants().length != toProto.size() + 2) {
      throw new IllegalStateException(proto + " and " + model + " differ");
    }
  }

  public P toProto(J value) {
    return Objects.requireNonNull(toProto.get(value));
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
