package io.leasefs.common.model;

import io.leasefs.common.error.LeaseFsException;
import java.time.Duration;

/** The retention that a bucket gives to each new version that has none of its own. */
public record DefaultRetention(RetentionMode mode, int count, Unit unit) {
  private static final Duration LONGEST = Duration.ofDays(200 * 366);

  /** What the count counts. A year has 365.25 days. */
  public enum Unit {
    SECONDS(1),
    DAYS(86_400),
    YEARS(31_557_600);

    private final long seconds;

    Unit(long seconds) {
      this.seconds = seconds;
    }
  }

  public DefaultRetention {
    if (count < 1 || count * unit.seconds > LONGEST.toSeconds()) {
      throw LeaseFsException.invalid("a default retention lasts from 1 second to 200 years");
    }
  }

  public Duration duration() {
    return Duration.ofSeconds(count * unit.seconds);
  }
}
