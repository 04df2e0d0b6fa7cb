package io.leasefs.s3.settings;

import com.google.common.math.LongMath;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.s3.protocol.XmlElement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The enabled lifecycle rules of a bucket. Where several match, the earliest expiry counts. */
public final class LifecycleRules {
  public static final LifecycleRules NONE = new LifecycleRules(List.of(), Duration.ofDays(1));

  private static final String ROOT = "LifecycleConfiguration";
  private static final int MAX_RULES = 1000;

  /** When something expires, and by which rule. */
  public record Expiry(long millis, String ruleId) {}

  private final List<LifecycleRule> rules;
  private final Duration day;

  private LifecycleRules(List<LifecycleRule> rules, Duration day) {
    this.rules = rules;
    this.day = day;
  }

  public static LifecycleRules parse(byte[] document) {
    List<LifecycleRule> rules =
        XmlElement.parse(document, ROOT).only("Rule").children().stream()
            .map(LifecycleRule::parse)
            .toList();
    if (rules.isEmpty() || rules.size() > MAX_RULES) {
      throw XmlElement.malformed("it must have 1 to " + MAX_RULES + " rules");
    }
    Set<String> ids = new HashSet<>();
    if (!rules.stream().allMatch(rule -> rule.id().isEmpty() || ids.add(rule.id()))) {
      throw S3Error.INVALID_ARGUMENT.exception("Two lifecycle rules have the same ID.");
    }
    return new LifecycleRules(rules.stream().filter(LifecycleRule::enabled).toList(), NONE.day);
  }

  /**
   * Returns a new document as it is stored: every rule has an ID, and MinIO's time of the last
   * update is left out.
   */
  public static XmlElement withIds(byte[] document, Supplier<String> newId) {
    List<XmlElement> rules = new ArrayList<>();
    for (XmlElement rule :
        XmlElement.parse(document, ROOT).only("Rule", "ExpiryUpdatedAt").all("Rule")) {
      LifecycleRule.checkImplemented(rule);
      String id = rule.value("ID").filter(given -> !given.isEmpty()).orElseGet(newId);
      List<XmlElement> parts = new ArrayList<>(List.of(new XmlElement("ID", id, List.of())));
      rule.children().stream().filter(part -> !part.name().equals("ID")).forEach(parts::add);
      rules.add(new XmlElement(rule.name(), rule.text(), parts));
    }
    return new XmlElement(ROOT, "", rules);
  }

  /** Returns these rules with days of another length. */
  public LifecycleRules withDay(Duration length) {
    return new LifecycleRules(rules, length);
  }

  public boolean isEmpty() {
    return rules.isEmpty();
  }

  public Optional<Expiry> ofObject(String key, long size, Tags tags, long arrivedMillis) {
    return earliest(
        rule -> rule.filter().matches(key, size, tags),
        rule ->
            rule.date()
                .map(Instant::toEpochMilli)
                .or(() -> rule.days().map(days -> after(arrivedMillis, days))));
  }

  /** Takes the time at which the version was replaced, and how many old versions are newer. */
  public Optional<Expiry> ofOldVersion(
      String key, long size, Tags tags, long replacedMillis, long newer) {
    return earliest(
        rule -> rule.filter().matches(key, size, tags),
        rule ->
            rule.noncurrent()
                .filter(action -> newer >= action.kept())
                .map(action ->
                    action.days().map(days -> after(replacedMillis, days)).orElse(replacedMillis)));
  }

  /** The fewest newer old versions with which the same rules apply as with {@code newer}. */
  public int newerNeeded(long newer) {
    return Math.toIntExact(
        rules.stream()
            .flatMap(rule -> rule.noncurrent().stream())
            .mapToLong(LifecycleRule.Noncurrent::kept)
            .filter(kept -> kept <= newer)
            .max()
            .orElse(0));
  }

  /** For a delete marker that is its key's only version. */
  public Optional<Expiry> ofLoneMarker(String key, long createdMillis) {
    return earliest(
        rule -> rule.filter().matches(key, 0, Tags.NONE),
        rule ->
            rule.expiresMarkers()
                ? Optional.of(createdMillis)
                : rule.days().map(days -> after(createdMillis, days)));
  }

  public Optional<Expiry> ofUpload(String key, long initiatedMillis) {
    return earliest(
        rule -> key.startsWith(rule.filter().prefix()),
        rule -> rule.uploadDays().map(days -> after(initiatedMillis, days)));
  }

  private Optional<Expiry> earliest(
      Predicate<LifecycleRule> matches, Function<LifecycleRule, Optional<Long>> time) {
    return rules.stream()
        .filter(matches)
        .flatMap(rule -> time.apply(rule).map(millis -> new Expiry(millis, rule.id())).stream())
        .min(Comparator.comparingLong(Expiry::millis));
  }

  /** Rounds up to midnight UTC, as Amazon does. */
  private long after(long millis, long days) {
    return LongMath.saturatedMultiply(Math.ceilDiv(millis, day.toMillis()) + days, day.toMillis());
  }

  /** The prefixes of all objects that can expire. None of them begins with another. */
  public List<String> objectPrefixes() {
    return disjointPrefixes(LifecycleRule::expiresObjects);
  }

  /** Like {@link #objectPrefixes}, for old versions and delete markers. */
  public List<String> versionPrefixes() {
    return disjointPrefixes(LifecycleRule::expiresVersions);
  }

  /** Like {@link #objectPrefixes}, for uploads. */
  public List<String> uploadPrefixes() {
    return disjointPrefixes(rule -> rule.uploadDays().isPresent());
  }

  private List<String> disjointPrefixes(Predicate<LifecycleRule> selected) {
    List<String> prefixes = new ArrayList<>();
    for (String prefix :
        rules.stream().filter(selected).map(it -> it.filter().prefix()).sorted().toList()) {
      if (prefixes.isEmpty() || !prefix.startsWith(prefixes.getLast())) {
        prefixes.add(prefix);
      }
    }
    return prefixes;
  }
}
