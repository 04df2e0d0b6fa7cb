package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * Access and modification times that a user has set, to the nanosecond.
 *
 * <p>As a change, the value holds the times to set. As the state of a file, it holds only what the
 * file's modification time in milliseconds does not say: the access time, and a modification time
 * that has a fraction of a millisecond.
 */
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

  /** Returns the state of a file after this change. */
  public ExactTimes with(ExactTimes change) {
    Optional<Instant> newAccessed = change.accessed.or(() -> accessed);
    Optional<Instant> newModified = change.modified.or(() -> modified);
    return new ExactTimes(newAccessed, newModified.filter(ExactTimes::hasFractionOfMilli));
  }

  public ExactTimes withoutModified() {
    return modified.isEmpty() ? this : new ExactTimes(accessed, Optional.empty());
  }

  /**
   * Returns the state of a file that was last modified at {@code modifiedMillis}. An exact time in
   * another millisecond is dropped, because a write has replaced it.
   */
  public ExactTimes asOf(long modifiedMillis) {
    boolean current = modified.isPresent() && modified.get().toEpochMilli() == modifiedMillis;
    return current ? this : withoutModified();
  }

  /** Whether setting these times does more than setting a modification time in milliseconds. */
  public boolean exceedsMillis() {
    return accessed.isPresent() || modified.filter(ExactTimes::hasFractionOfMilli).isPresent();
  }

  public boolean isEmpty() {
    return accessed.isEmpty() && modified.isEmpty();
  }

  private static boolean hasFractionOfMilli(Instant time) {
    return !time.truncatedTo(ChronoUnit.MILLIS).equals(time);
  }

  private static void checkRange(long seconds, long nanos) {
    if (seconds < -MAX_SECONDS || seconds > MAX_SECONDS || nanos < 0 || nanos > 999_999_999) {
      throw invalid("a time of " + seconds + " s and " + nanos + " ns is out of range");
    }
  }
}
