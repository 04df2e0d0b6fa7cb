package io.leasefs.common.json;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonNull;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Role;
import io.leasefs.common.text.Printable;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prints maps, lists and records as JSON. Keys keep their order, and those without a value are left
 * out. Ids, paths, addresses, roles and instants become strings.
 */
public final class JsonText {
  private static final Gson COMPACT = builder().create();
  private static final Gson PRETTY = COMPACT.newBuilder().setPrettyPrinting().create();

  private JsonText() {}

  /** Prints a value on one line that is safe to show in a terminal or a log. */
  public static String line(@Nullable Object value) {
    return Printable.of(COMPACT.toJson(value));
  }

  /** Prints a value with indentation. */
  public static String pretty(Object value) {
    return PRETTY.toJson(value);
  }

  /** The settings of this printer, for a caller that needs more. */
  public static GsonBuilder builder() {
    JsonSerializer<Optional<?>> content = (value, type, json) -> json.serialize(value.orElse(null));
    JsonSerializer<Double> finite =
        (value, type, json) ->
            Double.isFinite(value) ? new JsonPrimitive(value) : JsonNull.INSTANCE;
    JsonSerializer<Object> text = (value, type, json) -> new JsonPrimitive(value.toString());
    GsonBuilder builder =
        new GsonBuilder()
            .disableHtmlEscaping()
            .registerTypeAdapter(Optional.class, content)
            .registerTypeAdapter(Double.class, finite);
    Stream.of(
            ServerId.class,
            ServerAddress.class,
            ChunkHandle.class,
            FilePath.class,
            FileId.class,
            SessionId.class,
            ClientId.class,
            ClientKey.class,
            Role.class,
            Instant.class)
        .forEach(type -> builder.registerTypeAdapter(type, text));
    return builder;
  }
}
