package io.leasefs.tools.cli;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.tools.demo.DemoResult;
import io.leasefs.tools.demo.DemoStage;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** A demo on its own cluster. Subclasses are listed in {@link DemoCommand}. */
abstract class ScenarioCommand extends NarratedCommand {
  abstract DemoResult run(DemoStage stage) throws Exception;

  @Override
  protected final int run() throws Exception {
    DemoResult result;
    try (DemoStage stage = startStage()) {
      result = run(stage);
    }
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("demo", Objects.requireNonNull(spec).name());
    json.put("passed", result.passed());
    json.putAll(result.fields());
    json.put("failures", result.failures());
    StringBuilder text =
        new StringBuilder(result.summary()).append(result.passed() ? "\nPASS" : "\nFAIL");
    result.failures().forEach(failure -> text.append("\n  ").append(failure));
    out().event(json, text.toString());
    return result.passed() ? ExitCode.DONE : ExitCode.CHECK_FAILED;
  }
}
