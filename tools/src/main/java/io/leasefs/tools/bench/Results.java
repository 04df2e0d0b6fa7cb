package io.leasefs.tools.bench;

import io.leasefs.cli.output.Json;
import java.util.Locale;
import java.util.Map;

/** Receives each result of a benchmark as a JSON object and as a line of text. */
public interface Results {
  void accept(Map<String, Object> json, String line);

  /** Reports a result that is one number. */
  default void figure(String workload, String what, double value, String unit) {
    accept(
        Json.object("workload", workload, "what", what, "value", value, "unit", unit),
        String.format(Locale.ROOT, "%-48s %12.2f %s", what, value, unit));
  }
}
