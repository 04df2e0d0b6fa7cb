package io.leasefs.console;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonSerializationContext;
import com.google.gson.JsonSerializer;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.common.rpc.codec.ProtoEnums;
import io.leasefs.proto.v1.ClientWaitsProto;
import io.leasefs.proto.v1.LoadProto;
import io.leasefs.proto.v1.NamedLoadProto;
import java.lang.reflect.Type;
import java.util.List;

/** Writes the generated messages of the reports in the shapes of {@code web/types.d.ts}. */
final class MessageJsonCodec implements JsonSerializer<Message> {
  private record UserRow(String user, String account, int clients, LoadProto load) {}

  private record DirectoryRow(String directory, LoadProto load) {}

  private record AccessKeyRow(String accessKey, String user, LoadProto load) {}

  private MessageJsonCodec() {}

  static GsonBuilder addTo(GsonBuilder gson) {
    return gson.registerTypeHierarchyAdapter(Message.class, new MessageJsonCodec());
  }

  @Override
  public JsonElement serialize(Message message, Type type, JsonSerializationContext json) {
    JsonObject object = new JsonObject();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (!field.hasPresence() || message.hasField(field)) {
        object.add(field.getJsonName(), json.serialize(shown(field, message.getField(field))));
      }
    }
    return object;
  }

  private static Object shown(FieldDescriptor field, Object value) {
    return switch (value) {
      case List<?> values -> values.stream().map(one -> shown(field, one)).toList();
      case EnumValueDescriptor constant -> ProtoEnums.name(constant);
      case Long key when field.getName().equals("client") -> new ClientKey(key);
      case ClientWaitsProto waits -> ActivityCodec.toModel(waits);
      case NamedLoadProto row -> row(field.getName(), row);
      default -> value;
    };
  }

  private static Object row(String table, NamedLoadProto row) {
    return switch (table) {
      case "users" -> new UserRow(row.getName(), row.getAccount(), row.getClients(), row.getLoad());
      case "directories" -> new DirectoryRow(row.getName(), row.getLoad());
      case "access_keys" -> new AccessKeyRow(row.getName(), row.getUser(), row.getLoad());
      default -> throw new IllegalArgumentException("not a table of loads: " + table);
    };
  }
}
