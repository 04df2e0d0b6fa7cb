package io.leasefs.common.config;

import static com.google.common.base.Preconditions.checkArgument;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Durations, in the grammar shared by settings and command options: {@code 10s}, {@code 200ms},
 * {@code 1.5m}, {@code 1m30s}. A number without a unit is in seconds. Case is ignored, but {@code
 * M} is refused, because other programs read it as months.
 */
public final class DurationText {
  private static final Pattern TEXT =
      Pattern.compile("(\\d+\\.?\\d*|\\.\\d+)\\s*(ns|us|ms|s|m|h|d)?\\s*");
  private static final Pattern MONTHS = Pattern.compile("[\\d.]\\s*M(?![sS])");
  private static final Pattern BARE_NUMBER = Pattern.compile("[\\d.]*[1-9][\\d.]*");
  private static final String EXPECTED =
      "a duration such as 10s, 200ms, 1.5m or 2h (units ns, us, ms, s, m, h, d)";

  /** Nanoseconds of each unit, largest first. */
  private static final Map<String, Long> UNITS = new LinkedHashMap<>();

  static {
    UNITS.put("d", 86_400_000_000_000L);
    UNITS.put("h", 3_600_000_000_000L);
    UNITS.put("m", 60_000_000_000L);
    UNITS.put("s", 1_000_000_000L);
    UNITS.put("ms", 1_000_000L);
    UNITS.put("us", 1_000L);
    UNITS.put("ns", 1L);
  }

  private DurationText() {}

  /**
   * Reads what {@link #print} prints, and fractions, which are rounded down to nanoseconds.
   *
   * @throws IllegalArgumentException with what was expected instead
   */
  public static Duration parse(String text) {
    BigInteger nanos = nanos(text);
    checkArgument(
        nanos.bitLength() < Long.SIZE,
        "'%s' is too long: a duration must be below 292 years",
        text);
    return Duration.ofNanos(nanos.longValue());
  }

  /**
   * Returns the text of an age, or of a time for which data is kept. Other programs count these in
   * days, so every number but 0 needs a unit.
   *
   * @throws IllegalArgumentException if it has none
   */
  public static String requireUnit(String text) {
    String number = text.strip();
    checkArgument(
        !BARE_NUMBER.matcher(number).matches(),
        "'%s' needs a unit, as in %sd for days or %ss for seconds",
        number,
        number,
        number);
    return text;
  }

  /** Like {@link #parse}, but returns {@code max} for anything longer; suits timeouts. */
  public static Duration parseCapped(String text, Duration max) {
    return Duration.ofNanos(nanos(text).min(BigInteger.valueOf(max.toNanos())).longValue());
  }

  /** Like {@link #print}, rounded up to whole seconds or to a larger unit that fits twice. */
  public static String printRoundedUp(Duration duration) {
    long nanos = duration.toNanos();
    long unit =
        UNITS.values().stream()
            .filter(size -> nanos >= 2 * size || size == 1_000_000_000L)
            .findFirst()
            .orElseThrow();
    return print(Duration.ofNanos((nanos + unit - 1) / unit * unit));
  }

  private static BigInteger nanos(String text) {
    checkArgument(
        !MONTHS.matcher(text).find(),
        "'%s' could mean minutes or months; write m for minutes, or 30d for a month",
        text);
    String lower = text.strip().toLowerCase(Locale.ROOT);
    Matcher part = TEXT.matcher(lower);
    BigDecimal total = BigDecimal.ZERO;
    long previousUnit = Long.MAX_VALUE;
    do {
      checkArgument(part.lookingAt(), "'%s' is not %s", text, EXPECTED);
      long unit = UNITS.getOrDefault(part.group(2), 1_000_000_000L);
      // With several parts, each needs a unit, smaller than the one before.
      boolean valid = part.group(2) == null ? part.group().equals(lower) : unit < previousUnit;
      checkArgument(valid, "'%s' is not %s", text, EXPECTED);
      total = total.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unit)));
      previousUnit = unit;
      part.region(part.end(), lower.length());
    } while (part.regionStart() < lower.length());
    return total.toBigInteger();
  }

  /**
   * The exact form, in the largest unit that needs no rounding: {@code 90s}, {@code 2h}.
   *
   * @throws IllegalArgumentException for a negative duration
   */
  public static String print(Duration duration) {
    checkArgument(!duration.isNegative(), "a duration is zero or more, not %s", duration);
    long nanos = duration.toNanos();
    if (nanos == 0) {
      return "0s";
    }
    for (Map.Entry<String, Long> unit : UNITS.entrySet()) {
      if (nanos % unit.getValue() == 0) {
        return nanos / unit.getValue() + unit.getKey();
      }
    }
    throw new AssertionError("every duration is a whole number of nanoseconds: " + nanos);
  }

  /** Like {@link #print}, for milliseconds. */
  public static String printMillis(long millis) {
    return print(Duration.ofMillis(millis));
  }

  /** A measured time, in few digits: {@code 210ms}, {@code 9.8s}, {@code 3m}, {@code 2h}. */
  public static String approximate(long nanos) {
    long millis = nanos / 1_000_000;
    if (millis < 1000) {
      return millis + "ms";
    }
    if (millis < 120_000) {
      return String.format(Locale.ROOT, "%.1fs", millis / 1000.0);
    }
    long minutes = millis / 60_000;
    if (minutes < 120) {
      return minutes + "m";
    }
    return minutes < 48 * 60 ? minutes / 60 + "h" : minutes / 60 / 24 + "d";
  }
}
