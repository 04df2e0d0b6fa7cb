package io.leasefs.s3.settings;

import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlElement;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.stream.Stream;

/** One lifecycle rule: when its objects expire, and when its unfinished uploads do. */
record LifecycleRule(
    String id,
    boolean enabled,
    LifecycleFilter filter,
    Optional<Long> days,
    Optional<Instant> date,
    Optional<Long> uploadDays) {
  private static final int MAX_ID_CHARS = 255;
  private static final String ABORT = "AbortIncompleteMultipartUpload";
  private static final String NONCURRENT = "NoncurrentVersionExpiration";
  private static final String DELETE_MARKER = "ExpiredObjectDeleteMarker";

  // MinIO's extensions.
  private static final String MARKER_EXPIRATION = "DelMarkerExpiration";
  private static final String ALL_VERSIONS = "ExpiredObjectAllVersions";

  /** The actions on old versions and delete markers are accepted, since a bucket has neither. */
  static LifecycleRule parse(XmlElement xml) {
    xml.only(
        "ID",
        "Status",
        "Filter",
        "Prefix",
        "Expiration",
        ABORT,
        NONCURRENT,
        MARKER_EXPIRATION,
        "Transition",
        "NoncurrentVersionTransition");
    String status = xml.value("Status").orElse("");
    if (!status.matches("Enabled|Disabled")) {
      throw XmlElement.malformed("a Status must be Enabled or Disabled");
    }
    if (xml.children().stream().anyMatch(action -> action.name().endsWith("Transition"))) {
      throw S3Error.INVALID_STORAGE_CLASS.exception(
          "Transitions are not supported, because the only storage class is STANDARD.");
    }
    if (Stream.of("Expiration", ABORT, NONCURRENT, MARKER_EXPIRATION)
        .allMatch(name -> xml.child(name).isEmpty())) {
      throw S3Error.INVALID_REQUEST.exception("A lifecycle rule needs at least one action.");
    }
    xml.child(NONCURRENT).ifPresent(LifecycleRule::checkNoncurrent);
    xml.child(MARKER_EXPIRATION).ifPresent(it -> requireDays(it.only("Days"), "Days"));
    Optional<XmlElement> expiration = xml.child("Expiration").map(LifecycleRule::checkExpiration);
    LifecycleRule rule =
        new LifecycleRule(
            xml.value("ID").orElse(""),
            status.equals("Enabled"),
            LifecycleFilter.of(xml),
            expiration.flatMap(it -> days(it, "Days")),
            expiration.flatMap(it -> it.value("Date")).map(LifecycleRule::midnight),
            xml.child(ABORT)
                .map(it -> requireDays(it.only("DaysAfterInitiation"), "DaysAfterInitiation")));
    if (rule.id.length() > MAX_ID_CHARS) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "A rule's ID has at most " + MAX_ID_CHARS + " characters.");
    }
    if (rule.uploadDays.isPresent() && !rule.filter.testsOnlyTheKey()) {
      throw S3Error.INVALID_REQUEST.exception(ABORT + " cannot be filtered by tag or size.");
    }
    return rule;
  }

  private static void checkNoncurrent(XmlElement action) {
    action.only("NoncurrentDays", "NewerNoncurrentVersions");
    if (days(action, "NoncurrentDays").isEmpty()
        && action.number("NewerNoncurrentVersions", 1, Integer.MAX_VALUE).isEmpty()) {
      throw XmlElement.malformed(NONCURRENT + " has no NoncurrentDays");
    }
  }

  private static XmlElement checkExpiration(XmlElement expiration) {
    expiration.only("Days", "Date", DELETE_MARKER, ALL_VERSIONS);
    if (expiration.flag(ALL_VERSIONS)) {
      requireDays(expiration, "Days");
    }
    if (expiration.all("Days").size() + expiration.all("Date").size() > 1
        || expiration.children().isEmpty()
        || (expiration.flag(DELETE_MARKER) && expiration.children().size() > 1)) {
      throw XmlElement.malformed("an Expiration needs one of Days, Date and " + DELETE_MARKER);
    }
    return expiration;
  }

  private static Optional<Long> days(XmlElement action, String name) {
    return action.number(name, 1, Integer.MAX_VALUE);
  }

  private static long requireDays(XmlElement action, String name) {
    return days(action, name)
        .orElseThrow(() -> XmlElement.malformed(action.name() + " has no " + name));
  }

  private static Instant midnight(String text) {
    return Timestamps.parseXml(text.strip())
        .filter(time -> time.equals(time.truncatedTo(ChronoUnit.DAYS)))
        .orElseThrow(
            () ->
                S3Error.INVALID_ARGUMENT.exception(
                    "A Date must be midnight UTC, such as 2030-01-31T00:00:00Z."));
  }

  boolean expiresObjects() {
    return days.isPresent() || date.isPresent();
  }
}
