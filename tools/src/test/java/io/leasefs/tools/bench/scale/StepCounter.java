package io.leasefs.tools.bench.scale;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Counts calls and loop iterations by method, for the classes of a {@link CountingClassLoader}. */
public final class StepCounter {
  private static final List<String> methods = new ArrayList<>();
  private static long[] steps = new long[1024];
  private static boolean enabled;

  private StepCounter() {}

  /** Returns the number that the method passes to {@link #step}. */
  static int register(String method) {
    if (methods.size() == steps.length) {
      steps = Arrays.copyOf(steps, 2 * steps.length);
    }
    methods.add(method);
    return methods.size() - 1;
  }

  public static void step(int method) {
    if (enabled) {
      steps[method]++;
    }
  }

  public static void setEnabled(boolean counting) {
    enabled = counting;
  }

  /** Returns the counts since the last call. */
  public static Map<String, Double> take() {
    Map<String, Double> counts = new TreeMap<>();
    for (int i = 0; i < methods.size(); i++) {
      if (steps[i] > 0) {
        counts.merge(methods.get(i), (double) steps[i], Double::sum);
      }
    }
    Arrays.fill(steps, 0);
    return counts;
  }
}
