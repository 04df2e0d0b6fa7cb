package io.leasefs.s3.settings;

import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.Timestamps;
import io.leasefs.s3.protocol.XmlElement;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One lifecycle rule: when its objects, old versions, delete markers and unfinished uploads expire.
 *
 * @param expiresMarkers whether a marker expires as soon as it is its key's only version
 */
record LifecycleRule(
    String id,
    boolean enabled,
    LifecycleFilter filter,
    Optional<Long> days,
    Optional<Instant> date,
    Optional<Long> uploadDays,
    Optional<Noncurrent> noncurrent,
    boolean expiresMarkers) {
  private static final int MAX_ID_CHARS = 255;
  private static final String ABORT = "AbortIncompleteMultipartUpload";
  private static final String NONCURRENT = "NoncurrentVersionExpiration";
  private static final String DELETE_MARKER = "ExpiredObjectDeleteMarker";

  // MinIO's extensions. They are refused in new rules, but stored rules may have them.
  private static final String MARKER_EXPIRATION = "DelMarkerExpiration";
  private static final String ALL_VERSIONS = "ExpiredObjectAllVersions";

  /** Old versions expire after some days, except for the {@code kept} newest of each key. */
  record Noncurrent(Optional<Long> days, long kept) {}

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
    Optional<Noncurrent> noncurrent = xml.child(NONCURRENT).map(LifecycleRule::parseNoncurrent);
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
                .map(it -> requireDays(it.only("DaysAfterInitiation"), "DaysAfterInitiation")),
            noncurrent,
            expiration.filter(it -> it.flag(DELETE_MARKER)).isPresent());
    if (rule.id.length() > MAX_ID_CHARS) {
      throw S3Error.INVALID_ARGUMENT.exception(
          "A rule's ID has at most " + MAX_ID_CHARS + " characters.");
    }
    if (rule.uploadDays.isPresent() && !rule.filter.testsOnlyTheKey()) {
      throw S3Error.INVALID_REQUEST.exception(ABORT + " cannot be filtered by tag or size.");
    }
    return rule;
  }

  /** Fails if a new rule has an action that would never be carried out. */
  static void checkImplemented(XmlElement xml) {
    if (xml.child(MARKER_EXPIRATION).isPresent()
        || xml.child("Expiration").filter(it -> it.flag(ALL_VERSIONS)).isPresent()) {
      throw S3Error.NOT_IMPLEMENTED.exception(
          "%s and %s are not implemented. Use %s and %s."
              .formatted(MARKER_EXPIRATION, ALL_VERSIONS, NONCURRENT, DELETE_MARKER));
    }
  }

  private static Noncurrent parseNoncurrent(XmlElement action) {
    action.only("NoncurrentDays", "NewerNoncurrentVersions");
    Optional<Long> days = days(action, "NoncurrentDays");
    Optional<Long> kept =
        action.number("NewerNoncurrentVersions", days.isPresent() ? 0 : 1, Integer.MAX_VALUE);
    if (days.isEmpty() && kept.isEmpty()) {
      throw XmlElement.malformed(NONCURRENT + " has no NoncurrentDays");
    }
    return new Noncurrent(days, kept.orElse(0L));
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
        .orElseThrow(() ->
            S3Error.INVALID_ARGUMENT.exception(
                "A Date must be midnight UTC, such as 2030-01-31T00:00:00Z."));
  }

  boolean expiresVersions() {
    return noncurrent.isPresent() || expiresMarkers || days.isPresent();
  }

  boolean expiresObjects() {
    return days.isPresent() || date.isPresent();
  }
}
