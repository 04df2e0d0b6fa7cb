package io.leasefs.cli.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.output.Quantities;
import io.leasefs.common.error.LeaseFsException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a time in the past, as an age or in ISO 8601. Without an offset it is UTC, like output. */
final class PastTime {
  private static final Pattern WORDS =
      Pattern.compile("([0-9]{1,4}) *(second|sec|minute|min|hour|day|week)s?");

  /** The client's clock may be a little behind the one that gave the user a time. */
  private static final Duration CLOCK_ERROR = Duration.ofMinutes(1);

  private PastTime() {}

  static Instant parse(String typed, Instant now) {
    String text = typed.strip();
    Instant time;
    try {
      time = text.matches("[0-9]{4}-.*") ? date(text) : now.minus(age(text));
    } catch (DateTimeException | LeaseFsException e) {
      throw invalid(
          "not a time: '" + typed + "'",
          "write it as '10 minutes ago', 10m, or 2027-01-04T15:30:00Z");
    }
    if (time.isAfter(now.plus(CLOCK_ERROR))) {
      throw invalid(time + " is in the future", "a time without an offset such as +01:00 is UTC");
    }
    return time;
  }

  private static Instant date(String text) {
    String iso = text.replaceFirst(" ", "T").toUpperCase(Locale.ROOT);
    if (!iso.contains("T")) {
      return LocalDate.parse(iso).atStartOfDay().toInstant(ZoneOffset.UTC);
    }
    return iso.matches(".*T.*[Z+-].*")
        ? OffsetDateTime.parse(iso).toInstant()
        : LocalDateTime.parse(iso).toInstant(ZoneOffset.UTC);
  }

  private static Duration age(String text) {
    String age = text.toLowerCase(Locale.ROOT).replaceFirst(" +ago$", "");
    Matcher words = WORDS.matcher(age);
    if (!words.matches()) {
      return Duration.ofNanos(Quantities.parseRetention(text.replaceFirst("(?i) +ago$", "")));
    }
    long count = Long.parseLong(words.group(1));
    return switch (words.group(2)) {
      case "second", "sec" -> Duration.ofSeconds(count);
      case "minute", "min" -> Duration.ofMinutes(count);
      case "hour" -> Duration.ofHours(count);
      case "day" -> Duration.ofDays(count);
      default -> Duration.ofDays(7 * count);
    };
  }
}
