package io.leasefs.cli.output;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import io.leasefs.common.text.Printable;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Formats JSON output, with camelCase keys in insertion order. */
public final class Json {
  private static final Gson COMPACT = new GsonBuilder().disableHtmlEscaping().create();
  private static final Gson PRETTY =
      new GsonBuilder().disableHtmlEscaping().setPrettyPrinting().create();

  private Json() {}

  /** Builds a mutable object from alternating keys and values, omitting null values. */
  public static Map<String, Object> object(@Nullable Object... keysAndValues) {
    Map<String, Object> object = new LinkedHashMap<>();
    for (int i = 0; i < keysAndValues.length; i += 2) {
      Object value = keysAndValues[i + 1];
      if (value != null) {
        object.put(String.valueOf(keysAndValues[i]), value);
      }
    }
    return object;
  }

  /** Formats a value on one line that is safe to show in a terminal or a log. */
  public static String line(Object value) {
    return Printable.of(COMPACT.toJson(value));
  }

  /** Formats a value with indentation. */
  public static String pretty(Object value) {
    return PRETTY.toJson(value);
  }
}
