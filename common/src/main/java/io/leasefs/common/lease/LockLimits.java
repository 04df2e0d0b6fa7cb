package io.leasefs.common.lease;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.LockRange;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** Limits on lock requests, checked by both the client and the master. */
public final class LockLimits {
  /** The most locks in one page of a listing. */
  public static final int PAGE = 1_000;

  private static final int MAX_NAME_BYTES = 255;
  private static final int MAX_VALUE_BYTES = 1_024;

  private LockLimits() {}

  public static void checkName(String name) {
    if (name.isEmpty() || name.chars().anyMatch(Character::isISOControl)) {
      throw invalid("a lock name must not be empty or contain control characters");
    }
    checkText("name", name, MAX_NAME_BYTES);
  }

  public static void checkOwner(String owner) {
    checkText("owner", owner, MAX_NAME_BYTES);
  }

  public static void checkValue(String value) {
    checkText("value", value, MAX_VALUE_BYTES);
  }

  public static void checkRange(LockRange range) {
    if (range.first() < 0 || range.last() < range.first()) {
      throw invalid("cannot lock the range from " + range.first() + " to " + range.last());
    }
  }

  public static void checkTtl(Duration ttl) {
    if (ttl.compareTo(Duration.ofSeconds(1)) < 0 || ttl.compareTo(Duration.ofHours(1)) > 0) {
      throw invalid("a lock's TTL must be between 1s and 1h");
    }
  }

  private static void checkText(String what, String text, int maxBytes) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    if (bytes.length > maxBytes) {
      throw invalid("a lock " + what + " has at most " + maxBytes + " bytes, not " + bytes.length);
    }
    if (!new String(bytes, StandardCharsets.UTF_8).equals(text)) {
      throw invalid("a lock " + what + " must be valid Unicode");
    }
  }
}
