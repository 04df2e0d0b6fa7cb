package io.leasefs.s3.policy;

import com.google.common.base.CaseFormat;
import com.google.common.primitives.Longs;
import io.leasefs.s3.protocol.Wildcards;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** How a condition compares a fact with one of its values. */
enum Operator {
  STRING_EQUALS,
  STRING_NOT_EQUALS,
  STRING_EQUALS_IGNORE_CASE,
  STRING_NOT_EQUALS_IGNORE_CASE,
  STRING_LIKE,
  STRING_NOT_LIKE,
  NUMERIC_EQUALS,
  NUMERIC_NOT_EQUALS,
  NUMERIC_LESS_THAN,
  NUMERIC_LESS_THAN_EQUALS,
  NUMERIC_GREATER_THAN,
  NUMERIC_GREATER_THAN_EQUALS,
  DATE_EQUALS,
  DATE_NOT_EQUALS,
  DATE_LESS_THAN,
  DATE_LESS_THAN_EQUALS,
  DATE_GREATER_THAN,
  DATE_GREATER_THAN_EQUALS,
  IP_ADDRESS,
  NOT_IP_ADDRESS,
  BOOL,
  NULL;

  boolean isNegated() {
    return name().contains("NOT_");
  }

  /** Whether it can compare a key with a value. */
  boolean accepts(ConditionKey key, String value) {
    boolean isBoolean = value.matches("(?i)true|false");
    if (this == NULL) {
      return isBoolean;
    }
    boolean ordered = (isOnDates() || name().startsWith("NUMERIC_")) && number(value) != null;
    boolean textual = name().startsWith("STRING_");
    return switch (key) {
      case SOURCE_IP ->
          (this == IP_ADDRESS || this == NOT_IP_ADDRESS)
              && AddressRange.tryParse(value).isPresent();
      case SECURE_TRANSPORT, CREATES_OBJECT -> this == BOOL && isBoolean;
      case CURRENT_TIME, EPOCH_TIME, LOCK_UNTIL, LOCK_DAYS, SIGNATURE_AGE -> ordered;
      case MAX_KEYS, EXISTING_TAG, NEW_TAG -> ordered || textual;
      default -> textual;
    };
  }

  /** Leaves any negation to the caller. */
  boolean matches(String value, String fact) {
    return switch (this) {
      case STRING_EQUALS, STRING_NOT_EQUALS -> value.equals(fact);
      case STRING_EQUALS_IGNORE_CASE, STRING_NOT_EQUALS_IGNORE_CASE, BOOL, NULL ->
          value.equalsIgnoreCase(fact);
      case STRING_LIKE, STRING_NOT_LIKE -> Wildcards.matches(value, fact);
      case NUMERIC_EQUALS, NUMERIC_NOT_EQUALS, DATE_EQUALS, DATE_NOT_EQUALS ->
          compare(fact, value, order -> order == 0);
      case NUMERIC_LESS_THAN, DATE_LESS_THAN -> compare(fact, value, order -> order < 0);
      case NUMERIC_LESS_THAN_EQUALS, DATE_LESS_THAN_EQUALS ->
          compare(fact, value, order -> order <= 0);
      case NUMERIC_GREATER_THAN, DATE_GREATER_THAN -> compare(fact, value, order -> order > 0);
      case NUMERIC_GREATER_THAN_EQUALS, DATE_GREATER_THAN_EQUALS ->
          compare(fact, value, order -> order >= 0);
      case IP_ADDRESS, NOT_IP_ADDRESS ->
          AddressRange.parse(value).contains(AddressRange.parse(fact));
    };
  }

  private boolean compare(String fact, String value, IntPredicate wanted) {
    Long left = number(fact);
    Long right = number(value);
    return left != null && right != null && wanted.test(left.compareTo(right));
  }

  /** Reads an integer, or a date as seconds since the epoch. */
  private @Nullable Long number(String text) {
    Long number = Longs.tryParse(text);
    if (number != null || !isOnDates()) {
      return number;
    }
    try {
      return OffsetDateTime.parse(text.contains("T") ? text : text + "T00:00Z").toEpochSecond();
    } catch (DateTimeParseException notADate) {
      return null;
    }
  }

  private boolean isOnDates() {
    return name().startsWith("DATE_");
  }

  @Override
  public String toString() {
    return CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, name());
  }
}
