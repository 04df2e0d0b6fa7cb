package io.leasefs.cli.output;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.config.DataSize;
import io.leasefs.common.config.DurationText;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Sizes, durations and times as people write and read them. */
public final class Quantities {
  private static final String[] UNITS = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  private static final DateTimeFormatter MINUTES =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final DateTimeFormatter MILLIS =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** A hundred years: sums with it do not overflow. */
  private static final Duration LONGEST = Duration.ofDays(100 * 365);

  private Quantities() {}

  /** {@code 64.0 MiB}. */
  public static String human(long bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= 1024 && unit < UNITS.length - 1) {
      value /= 1024;
      unit++;
    }
    return unit == 0 ? bytes + " B" : String.format(Locale.ROOT, "%.1f %s", value, UNITS[unit]);
  }

  /** {@code 1 file}, {@code 2 files}. */
  public static String count(long number, String one, String many) {
    return number + " " + (number == 1 ? one : many);
  }

  /** RFC 3339, UTC. */
  public static String instant(long wallMillis) {
    return Instant.ofEpochMilli(wallMillis).toString();
  }

  /** {@code 2026-11-29 17:14}, UTC. */
  public static String minute(long wallMillis) {
    return MINUTES.format(Instant.ofEpochMilli(wallMillis));
  }

  /** {@code 17:14:03.204}, UTC. */
  public static String timeOfDay(long wallMillis) {
    return MILLIS.format(Instant.ofEpochMilli(wallMillis));
  }

  /**
   * Reads {@code 10s}, {@code 1.5s}, {@code 200ms}, {@code 2m}, {@code 1h}, {@code 0}; nanoseconds.
   */
  public static long parseDuration(String text) {
    try {
      return DurationText.parseCapped(text, LONGEST).toNanos();
    } catch (IllegalArgumentException e) {
      throw invalid(
          "not a duration: '" + text + "'",
          "write it as 200ms, 10s, 2m, 1h or 30d; m is minutes, and months have no unit");
    }
  }

  /**
   * Like {@link #parseDuration} for an age or a time for which data is kept, which needs a unit.
   */
  public static long parseRetention(String text) {
    try {
      return parseDuration(DurationText.requireUnit(text));
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
  }

  /** Reads {@code 4096}, {@code 64KiB}, {@code 64k}, {@code 1.5MiB}, {@code 1G}; bytes. */
  public static long parseSize(String text) {
    try {
      return DataSize.parse(text).bytes();
    } catch (IllegalArgumentException e) {
      throw invalid("not a size: '" + text + "'", "write it as 4096, 64KiB or 1GiB");
    }
  }
}
