package io.leasefs.s3.protocol;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Optional;

/** The three time formats of S3. */
public final class Timestamps {
  private static final DateTimeFormatter HTTP = format("EEE, dd MMM uuuu HH:mm:ss 'GMT'");
  private static final DateTimeFormatter XML = format("uuuu-MM-dd'T'HH:mm:ss'.000Z'");
  private static final DateTimeFormatter EXACT_XML = format("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'");
  private static final DateTimeFormatter SIGNATURE = format("uuuuMMdd'T'HHmmss'Z'");

  private Timestamps() {}

  private static DateTimeFormatter format(String pattern) {
    return DateTimeFormatter.ofPattern(pattern, Locale.US).withZone(ZoneOffset.UTC);
  }

  public static String http(long millis) {
    return HTTP.format(Instant.ofEpochMilli(millis));
  }

  /** Drops the milliseconds, so that a listing shows the same time as a header. */
  public static String xml(long millis) {
    return XML.format(Instant.ofEpochMilli(millis));
  }

  /** Keeps the milliseconds, so that a client reads back the date that it has set. */
  public static String exactXml(Instant time) {
    return EXACT_XML.format(time);
  }

  public static String signature(Instant time) {
    return SIGNATURE.format(time);
  }

  public static Optional<Instant> parseHttp(String text) {
    return parse(DateTimeFormatter.RFC_1123_DATE_TIME, text);
  }

  /** Accepts any ISO 8601 time that has an offset and a year of four digits. */
  public static Optional<Instant> parseXml(String text) {
    return text.startsWith("+") || text.startsWith("-")
        ? Optional.empty()
        : parse(DateTimeFormatter.ISO_OFFSET_DATE_TIME, text);
  }

  public static Optional<Instant> parseSignature(String text) {
    return parse(SIGNATURE, text);
  }

  private static Optional<Instant> parse(DateTimeFormatter format, String text) {
    try {
      return Optional.of(format.parse(text, Instant::from));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }
}
