package io.leasefs.common.rpc.codec;

import com.google.common.base.CaseFormat;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.ProtocolMessageEnum;
import java.util.List;

/** Names and checks the enums of the messages that are used without a Java model. */
public final class ProtoEnums {
  private ProtoEnums() {}

  /** The name without the prefix of its type: {@code ACTIVE} for {@code CLIENT_STATE_ACTIVE}. */
  public static String name(ProtocolMessageEnum constant) {
    return name(constant.getValueDescriptor());
  }

  /** See {@link #name(ProtocolMessageEnum)}. */
  public static String name(EnumValueDescriptor constant) {
    String type = constant.getType().getName().replaceFirst("Proto$", "");
    String prefix = CaseFormat.UPPER_CAMEL.to(CaseFormat.UPPER_UNDERSCORE, type) + "_";
    return constant.getName().substring(prefix.length());
  }

  /**
   * Returns the message. Fails with INVALID_ARGUMENT if an enum in it, at any depth, is unspecified
   * or has a constant that this version does not know.
   */
  public static <M extends Message> M requireKnown(M message) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.isRepeated()) {
        ((List<?>) message.getField(field)).forEach(ProtoEnums::checkValue);
      } else if (!field.hasPresence() || message.hasField(field)) {
        checkValue(message.getField(field));
      }
    }
    return message;
  }

  private static void checkValue(Object value) {
    if (value instanceof Message nested) {
      requireKnown(nested);
    } else if (value instanceof EnumValueDescriptor constant && !isKnown(constant)) {
      throw ClusterCodec.unknown(constant.getType().getName());
    }
  }

  private static boolean isKnown(EnumValueDescriptor constant) {
    int number = constant.getNumber();
    return number != 0 && constant.getType().findValueByNumber(number) != null;
  }
}
