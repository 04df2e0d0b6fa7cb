package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Access and modification times that a user has set, to the nanosecond. */
public record ExactTimes(Optional<Instant> accessed, Optional<Instant> modified) {
  /** The most seconds before or after the epoch, so that a time fits in milliseconds. */
  public static final long MAX_SECONDS = Long.MAX_VALUE / 1000 - 1;

  public static final ExactTimes NONE = new ExactTimes(Optional.empty(), Optional.empty());

  public ExactTimes {
    accessed.ifPresent(time -> checkRange(time.getEpochSecond(), time.getNano()));
    modified.ifPresent(time -> checkRange(time.getEpochSecond(), time.getNano()));
  }

  /** Returns a time, or fails with INVALID_ARGUMENT if it cannot be stored. */
  public static Instant instant(long seconds, long nanos) {
    checkRange(seconds, nanos);
    return Instant.ofEpochSecond(seconds, nanos);
  }

  /** Returns the nearest time that can be stored. */
  public static Instant clamped(long seconds, long nanos) {
    return Instant.ofEpochSecond(Math.max(-MAX_SECONDS, Math.min(MAX_SECONDS, seconds)), nanos);
  }

  /** Applies a change. A modification time is kept only if milliseconds cannot express it. */
  public ExactTimes with(ExactTimes change) {
    return new ExactTimes(
        change.accessed.or(() -> accessed),
        change
            .modified
            .or(() -> modified)
            .filter(time -> !time.truncatedTo(ChronoUnit.MILLIS).equals(time)));
  }

  public ExactTimes withoutModified() {
    return modified.isEmpty() ? this : new ExactTimes(accessed, Optional.empty());
  }

  /** Drops the modification time if a write has replaced it with this one. */
  public ExactTimes asOf(long modifiedMillis) {
    return modified.isPresent() && modified.get().toEpochMilli() == modifiedMillis
        ? this
        : withoutModified();
  }

  /** Whether setting these times does more than setting a modification time in milliseconds. */
  public boolean exceedsMillis() {
    return !NONE.with(this).isEmpty();
  }

  public boolean isEmpty() {
    return accessed.isEmpty() && modified.isEmpty();
  }

  private static void checkRange(long seconds, long nanos) {
    if (seconds < -MAX_SECONDS || seconds > MAX_SECONDS || nanos < 0 || nanos > 999_999_999) {
      throw invalid("a time of " + seconds + " s and " + nanos + " ns is out of range");
    }
  }
}
