package io.leasefs.cli.output;

import io.leasefs.common.config.DurationText;
import io.leasefs.common.text.Printable;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Formats the values of a JSON object for people, with units instead of raw numbers. */
public final class HumanValues {
  /** The manual's terms for keys that JSON must keep. */
  private static final Map<String, String> TERMS =
      Map.of("folder", "directory", "goal", "replication");

  private HumanValues() {}

  /** Formats one entry per line. */
  public static String lines(Map<String, ?> object) {
    int width = 0;
    for (String key : object.keySet()) {
      width = Math.max(width, key(key, object.get(key)).length());
    }
    StringBuilder text = new StringBuilder();
    for (Map.Entry<String, ?> entry : object.entrySet()) {
      String key = key(entry.getKey(), entry.getValue());
      text.append(key)
          .append(" ".repeat(width + 2 - key.length()))
          .append(Printable.of(value(entry.getKey(), entry.getValue())))
          .append(System.lineSeparator());
    }
    return text.toString().stripTrailing();
  }

  /** Formats the entries as space-separated {@code key=value} pairs. */
  public static String inline(Map<?, ?> object) {
    return object.entrySet().stream()
        .map(e -> pair(String.valueOf(e.getKey()), e.getValue()))
        .collect(Collectors.joining(" "));
  }

  /** Removes the space from a quantity, and quotes other text that contains spaces. */
  private static String oneWord(String key, Object value) {
    String text = value(key, value);
    if (isNumber(value) && isQuantity(key)) {
      return text.replaceFirst(" \\(.*\\)$", "").replace(" ", "");
    }
    return text.indexOf(' ') < 0 ? text : '"' + text + '"';
  }

  /** Removes the key's unit suffix if the value is printed with its own unit. */
  private static String key(String key, Object value) {
    return isNumber(value) && isQuantity(key)
        ? key.replaceFirst("(Nanos|Millis|Bytes)$", "")
        : TERMS.getOrDefault(key, key);
  }

  private static boolean isQuantity(String key) {
    return (key.endsWith("Nanos") && !key.startsWith("monotonic"))
        || key.endsWith("Millis")
        || key.endsWith("Bytes");
  }

  private static boolean isNumber(Object value) {
    return value instanceof Number || (value instanceof String text && text.matches("-?\\d{1,18}"));
  }

  private static String value(String key, Object value) {
    if (value instanceof Map<?, ?> map) {
      return inline(map);
    }
    if (value instanceof List<?> list) {
      return list.stream().map(String::valueOf).collect(Collectors.joining(" "));
    }
    if (!isNumber(value) || !isQuantity(key)) {
      return String.valueOf(value);
    }
    long number = Long.parseLong(String.valueOf(value));
    if (key.endsWith("Bytes")) {
      return number < 1024
          ? Quantities.human(number)
          : Quantities.human(number) + " (" + number + " bytes)";
    }
    if (number < 0) {
      return "-";
    }
    return DurationText.approximate(key.endsWith("Nanos") ? number : number * 1_000_000);
  }

  private static String pair(String key, Object value) {
    return key(key, value) + "=" + oneWord(key, value);
  }
}
