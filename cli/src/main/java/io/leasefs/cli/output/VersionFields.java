package io.leasefs.cli.output;

import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.Versioning;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Formats version ids, locks and the versioning of buckets. */
public final class VersionFields {
  private VersionFields() {}

  /** Empty for an entry that versioning has not touched. */
  static Map<String, Object> of(FileStatus status) {
    Map<String, Object> object = Json.object();
    if (!status.versionId().isNull()) {
      object.put("versionId", status.versionId().text());
    }
    object.putAll(of(status.objectLock()));
    if (status.versioning().state() != Versioning.State.OFF) {
      object.putAll(of(status.versioning()));
    }
    return object;
  }

  public static Map<String, Object> of(Versioning bucket) {
    var defaults = bucket.defaultRetention();
    return Json.object(
        "versioning", name(bucket.state()),
        "objectLock", bucket.objectLock(),
        "defaultMode", defaults.map(one -> name(one.mode())).orElse(null),
        "defaultRetentionMillis", defaults.map(one -> one.duration().toMillis()).orElse(null));
  }

  public static Map<String, Object> of(ObjectLock lock) {
    return Json.object(
        "retentionMode", lock.retention().map(one -> name(one.mode())).orElse(null),
        "retainUntil", lock.retention().map(one -> one.until().toString()).orElse(null),
        "legalHold", lock.legalHold() ? true : null);
  }

  /** Such as {@code governance until 2027-02-04T12:00:00Z, legal hold}, or a dash. */
  public static String cell(ObjectLock lock) {
    List<String> parts = new ArrayList<>();
    lock.retention().map(VersionFields::text).ifPresent(parts::add);
    if (lock.legalHold()) {
      parts.add("legal hold");
    }
    return parts.isEmpty() ? "-" : String.join(", ", parts);
  }

  private static String text(Retention retention) {
    return name(retention.mode()) + " until " + retention.until().truncatedTo(ChronoUnit.SECONDS);
  }

  private static String name(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
