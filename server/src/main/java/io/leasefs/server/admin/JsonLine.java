package io.leasefs.server.admin;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.leasefs.common.text.Printable;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Prints one JSON value in one line that is safe to show in a terminal. Keys keep their order. */
public final class JsonLine {
  private JsonLine() {}

  /**
   * Prints null, booleans, numbers, maps and iterables of such values; anything else as the string
   * of its toString.
   */
  public static String print(@Nullable Object value) {
    return Printable.of(tree(value).toString());
  }

  private static JsonElement tree(@Nullable Object value) {
    return switch (value) {
      case null -> JsonNull.INSTANCE;
      case Boolean flag -> new JsonPrimitive(flag);
      case Number number ->
          Double.isFinite(number.doubleValue()) ? new JsonPrimitive(number) : JsonNull.INSTANCE;
      case Map<?, ?> map -> {
        JsonObject object = new JsonObject();
        map.forEach((key, element) -> object.add(String.valueOf(key), tree(element)));
        yield object;
      }
      case Iterable<?> elements -> {
        JsonArray array = new JsonArray();
        elements.forEach(element -> array.add(tree(element)));
        yield array;
      }
      default -> new JsonPrimitive(value.toString());
    };
  }
}
