package io.leasefs.tools.demo;

import java.util.List;
import java.util.Map;

/**
 * The outcome of a demo.
 *
 * @param summary the measurements as text
 * @param fields the same for {@code --json}
 * @param failures one line for each check that failed
 */
public record DemoResult(String summary, Map<String, Object> fields, List<String> failures) {
  public boolean passed() {
    return failures.isEmpty();
  }
}
