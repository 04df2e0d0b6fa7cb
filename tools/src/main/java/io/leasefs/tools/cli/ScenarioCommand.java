package io.leasefs.tools.cli;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.tools.demo.DemoResult;
import io.leasefs.tools.demo.DemoStage;
import io.leasefs.tools.evidence.Failures;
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
    Failures failures = result.failures();
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("demo", Objects.requireNonNull(spec).name());
    json.put("passed", failures.isEmpty());
    json.putAll(result.fields());
    json.put("safetyPassed", failures.safety().isEmpty());
    json.put("speedPassed", failures.speed().isEmpty());
    json.put("failures", failures.all());
    out().event(json, result.summary() + "\n" + failures.describe());
    return failures.isEmpty() ? ExitCode.DONE : ExitCode.CHECK_FAILED;
  }
}
