package io.leasefs.tools.torture;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * How one process's use of one resource has developed. Values are rounded to one decimal place.
 *
 * @param medians of each quarter of the samples, oldest first; empty with fewer than four samples
 */
public record Trend(int samples, List<Double> medians, double peak) {
  private static final int QUARTERS = 4;

  public Trend {
    medians = List.copyOf(medians);
  }

  /** Summarizes at least one sample, oldest first. */
  static Trend of(List<Double> values) {
    int count = values.size();
    List<Double> medians = new ArrayList<>();
    if (count >= QUARTERS) {
      for (int i = 0; i < QUARTERS; i++) {
        List<Double> quarter = values.subList(i * count / QUARTERS, (i + 1) * count / QUARTERS);
        medians.add(round(median(quarter)));
      }
    }
    return new Trend(count, medians, round(Collections.max(values)));
  }

  /**
   * Whether both the third and the fourth quarter exceed the one before by more than the tolerance.
   * The first quarter is the warm-up. A single rise is normal, as when a master becomes the leader.
   */
  boolean keepsGrowing(double tolerance) {
    return !medians.isEmpty()
        && medians.get(2) - medians.get(1) > tolerance
        && medians.get(3) - medians.get(2) > tolerance;
  }

  /** Always one of the samples: the mean of two could make one rise look like two. */
  private static double median(List<Double> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }

  private static double round(double value) {
    return Math.round(value * 10) / 10.0;
  }
}
