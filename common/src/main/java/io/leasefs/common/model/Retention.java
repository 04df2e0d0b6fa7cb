package io.leasefs.common.model;

import io.leasefs.common.error.LeaseFsException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Keeps a version from being changed or permanently deleted for some time.
 *
 * @param until rounded down to milliseconds. The master measures the time that is left with a
 *     logged clock, so a retention can end later than this, but never earlier.
 */
public record Retention(RetentionMode mode, Instant until) {
  private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59.999Z");

  public Retention {
    until = until.truncatedTo(ChronoUnit.MILLIS);
    if (until.isBefore(Instant.EPOCH) || until.isAfter(LATEST)) {
      throw LeaseFsException.invalid("a retention must end in the years 1970 to 9999: " + until);
    }
  }
}
