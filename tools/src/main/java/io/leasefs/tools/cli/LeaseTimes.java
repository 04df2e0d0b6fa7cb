package io.leasefs.tools.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.output.Quantities;

/** Parses lease TTL options, and rejects values that are too short before a cluster is started. */
final class LeaseTimes {
  private static final long MIN_NANOS = 100_000_000L;

  private LeaseTimes() {}

  /** Returns the option's TTL in nanoseconds. */
  static long parse(String option, String text) {
    long nanos = Quantities.parseDuration(text);
    if (nanos < MIN_NANOS) {
      throw invalid(
          option + ": a lease time of " + text + " is too short", "use at least 100ms, such as 3s");
    }
    return nanos;
  }
}
