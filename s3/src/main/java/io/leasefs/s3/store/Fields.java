package io.leasefs.s3.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Joiner;
import com.google.common.base.Splitter;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The value of one of the gateway's extended attributes: lines of {@code name=value} in ISO 8859-1.
 * The name of an HTTP header is preceded by a colon. Empty values of other fields are left out.
 */
final class Fields {
  private final SortedMap<String, String> values = new TreeMap<>();

  static Fields parse(byte[] encoded) {
    Fields fields = new Fields();
    for (String line : Splitter.on('\n').split(new String(encoded, ISO_8859_1))) {
      int equals = line.indexOf('=');
      if (equals > 0) {
        fields.values.put(line.substring(0, equals), line.substring(equals + 1));
      }
    }
    return fields;
  }

  Fields put(String name, String value) {
    if (!value.isEmpty()) {
      values.put(name, value);
    }
    return this;
  }

  Fields putHeaders(Map<String, String> headers) {
    headers.forEach((name, value) -> values.put(":" + name, value));
    return this;
  }

  String get(String name) {
    return values.getOrDefault(name, "");
  }

  SortedMap<String, String> headers() {
    SortedMap<String, String> headers = new TreeMap<>();
    values.subMap(":", ";").forEach((name, value) -> headers.put(name.substring(1), value));
    return headers;
  }

  byte[] encode() {
    return Joiner.on('\n').withKeyValueSeparator('=').join(values).getBytes(ISO_8859_1);
  }
}
