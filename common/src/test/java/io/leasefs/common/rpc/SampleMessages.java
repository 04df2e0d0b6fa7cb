package io.leasefs.common.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;

/** Fills any protobuf message with plausible values, as a starting point for fuzzing. */
final class SampleMessages {
  private SampleMessages() {}

  /** The variant selects the case of each oneof. */
  static Message of(Message prototype, int variant) {
    Message.Builder message = prototype.newBuilderForType();
    for (FieldDescriptor field : prototype.getDescriptorForType().getFields()) {
      var oneof = field.getContainingOneof();
      if (field.isRepeated()) {
        message.addRepeatedField(field, value(message, field, variant));
      } else if (oneof == null || oneof.getField(variant % oneof.getFieldCount()).equals(field)) {
        message.setField(field, value(message, field, variant));
      }
    }
    return message.build();
  }

  private static Object value(Message.Builder message, FieldDescriptor field, int variant) {
    return switch (field.getJavaType()) {
      case INT -> 1;
      case LONG -> field.getName().contains("capacity") ? 1L << 20 : 1L;
      case STRING -> field.getName().matches("path|from|to|target|sources") ? "/a/b" : "c1";
      case ENUM -> field.getEnumType().getValues().get(1);
      case MESSAGE -> of(message.newBuilderForField(field).build(), variant);
      case BOOLEAN, FLOAT, DOUBLE -> field.getDefaultValue();
      case BYTE_STRING -> ByteString.copyFromUtf8("data");
    };
  }
}
