package io.leasefs.tools.demo;

import io.leasefs.tools.evidence.Failures;
import java.util.Map;

/**
 * The outcome of a demo.
 *
 * @param summary the measurements as text
 * @param fields the same for {@code --json}
 */
public record DemoResult(String summary, Map<String, Object> fields, Failures failures) {}
