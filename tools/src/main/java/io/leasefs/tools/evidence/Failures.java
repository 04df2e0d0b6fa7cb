package io.leasefs.tools.evidence;

import java.util.List;
import java.util.stream.Stream;

/**
 * The failed checks of a demo, one line for each.
 *
 * @param safety checks of the data and the leases, which hold however slow the machine is
 * @param speed time limits, which a busy machine may miss
 */
public record Failures(List<String> safety, List<String> speed) {
  public Failures {
    safety = List.copyOf(safety);
    speed = List.copyOf(speed);
  }

  public boolean isEmpty() {
    return safety.isEmpty() && speed.isEmpty();
  }

  public List<String> all() {
    return Stream.concat(safety.stream(), speed.stream()).toList();
  }

  /** The two verdicts, with the reasons for each. */
  public String describe() {
    String verdicts = describe("safety", safety) + "\n" + describe("speed ", speed);
    return safety.isEmpty() && !speed.isEmpty()
        ? verdicts
            + "\nThe data is safe; only a time limit was missed. A busy machine can cause this:"
            + "\nrun the demo again on an idle one."
        : verdicts;
  }

  private static String describe(String name, List<String> failures) {
    return name + (failures.isEmpty() ? "  PASS" : "  FAIL\n  " + String.join("\n  ", failures));
  }
}
