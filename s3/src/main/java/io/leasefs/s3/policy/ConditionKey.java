package io.leasefs.s3.policy;

import com.google.common.base.Ascii;
import java.util.Arrays;

/** The facts about a request that conditions can test. */
public enum ConditionKey {
  SOURCE_IP("aws:SourceIp"),
  SECURE_TRANSPORT("aws:SecureTransport"),
  REFERER("aws:Referer"),
  USER_AGENT("aws:UserAgent"),
  PREFIX("s3:prefix"),
  DELIMITER("s3:delimiter");

  private final String text;

  ConditionKey(String text) {
    this.text = text;
  }

  static ConditionKey parse(String name) {
    return Arrays.stream(values())
        .filter(key -> Ascii.equalsIgnoreCase(key.text, name))
        .findFirst()
        .orElseThrow(
            () ->
                PolicyParser.unsupported(
                    "condition key", name, "one of " + Arrays.toString(values())));
  }

  boolean isOfListing() {
    return this == PREFIX || this == DELIMITER;
  }

  @Override
  public String toString() {
    return text;
  }
}
