package io.leasefs.s3.policy;

import com.google.common.base.Ascii;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import java.util.Arrays;
import java.util.List;

/** The facts about a request that conditions can test. Times are in seconds since the epoch. */
public enum ConditionKey {
  SOURCE_IP("aws:SourceIp"),
  SECURE_TRANSPORT("aws:SecureTransport"),
  REFERER("aws:Referer"),
  USER_AGENT("aws:UserAgent"),
  USER_NAME("aws:username"),
  USER_ID("aws:userid"),
  PRINCIPAL_TYPE("aws:PrincipalType"),
  CURRENT_TIME("aws:CurrentTime"),
  EPOCH_TIME("aws:EpochTime"),
  AUTH_TYPE("s3:authType"),
  SIGNATURE_VERSION("s3:signatureversion"),
  SIGNATURE_AGE("s3:signatureAge"),
  IF_MATCH("s3:if-match"),
  IF_NONE_MATCH("s3:if-none-match"),
  CREATES_OBJECT("s3:ObjectCreationOperation"),
  LOCK_MODE("s3:object-lock-mode"),
  LOCK_UNTIL("s3:object-lock-retain-until-date"),
  LOCK_DAYS("s3:object-lock-remaining-retention-days"),
  LEGAL_HOLD("s3:object-lock-legal-hold"),
  PREFIX("s3:prefix"),
  DELIMITER("s3:delimiter"),
  MAX_KEYS("s3:max-keys"),
  VERSION_ID("s3:VersionId"),
  EXISTING_TAG("s3:ExistingObjectTag/"),
  NEW_TAG("s3:RequestObjectTag/"),
  NEW_TAG_KEYS("s3:RequestObjectTagKeys"),
  ACL("s3:x-amz-acl"),
  CONTENT_SHA256("s3:x-amz-content-sha256"),
  COPY_SOURCE("s3:x-amz-copy-source"),
  ENCRYPTION("s3:x-amz-server-side-encryption"),
  METADATA_DIRECTIVE("s3:x-amz-metadata-directive"),
  STORAGE_CLASS("s3:x-amz-storage-class");

  /** The keys whose value is a header as it was sent. */
  public static final ImmutableMap<String, ConditionKey> BY_HEADER =
      Maps.uniqueIndex(
          List.of(
              ACL,
              CONTENT_SHA256,
              ENCRYPTION,
              METADATA_DIRECTIVE,
              STORAGE_CLASS,
              LOCK_MODE,
              LEGAL_HOLD),
          key -> key.text.replaceFirst("s3:(x-amz-)?", "x-amz-"));

  private final String text;

  ConditionKey(String text) {
    this.text = text;
  }

  /** Ignores the tag's name after a slash. */
  static ConditionKey parse(String name) {
    int slash = name.indexOf('/');
    if (slash >= 0 && (slash == name.length() - 1 || name.contains("${"))) {
      throw PolicyParser.unsupported("condition key", name, "the name of a tag after the slash");
    }
    String stem = slash < 0 ? name : name.substring(0, slash + 1);
    return Arrays.stream(values())
        .filter(key -> Ascii.equalsIgnoreCase(key.text, stem))
        .findFirst()
        .orElseThrow(() ->
            PolicyParser.unsupported("condition key", name, "one of " + Arrays.toString(values())));
  }

  boolean isOfListing() {
    return this == PREFIX || this == DELIMITER || this == MAX_KEYS;
  }

  boolean namesCaller() {
    return this == USER_NAME || this == USER_ID;
  }

  /** Whether it describes what an object gets. Only an upload's first request has it. */
  boolean isOfNewObject() {
    return switch (this) {
      case NEW_TAG, NEW_TAG_KEYS, ACL, ENCRYPTION, METADATA_DIRECTIVE, STORAGE_CLASS -> true;
      case LOCK_MODE, LOCK_UNTIL, LOCK_DAYS, LEGAL_HOLD -> true;
      default -> false;
    };
  }

  @Override
  public String toString() {
    return text;
  }
}
