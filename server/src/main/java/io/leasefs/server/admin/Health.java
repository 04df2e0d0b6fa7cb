package io.leasefs.server.admin;

import io.leasefs.common.json.JsonText;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Whether a server can currently do its work.
 *
 * @param serving selects HTTP status 200 if true and 503 otherwise
 * @param state one word, such as {@code serving}, {@code starting} or {@code unregistered}
 * @param facts additional fields, printed in iteration order after the other two
 */
public record Health(boolean serving, String state, Map<String, ?> facts) {
  public static final Health STARTING = new Health(/* serving= */ false, "starting", Map.of());
  public static final Health STOPPING = new Health(/* serving= */ false, "stopping", Map.of());

  public Health {
    facts = Collections.unmodifiableMap(new LinkedHashMap<>(facts));
  }

  /** A server that cannot work, with the reason in the field {@code problem}. */
  public static Health failing(String state, String problem) {
    return new Health(/* serving= */ false, state, Map.of("problem", problem));
  }

  String toJson() {
    Map<String, Object> line = new LinkedHashMap<>();
    line.put("serving", serving);
    line.put("state", state);
    line.putAll(facts);
    return JsonText.line(line);
  }
}
