package io.leasefs.console;

import io.leasefs.client.space.SpaceSurvey;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Keeps unfinished reports on space from one request of their page to the next. Thread-safe. */
final class PausedSurveys {
  static final int MAX_SURVEYS = 4;
  static final long IDLE_NANOS = 30_000_000_000L;

  private record Paused(String cursor, Optional<Identity> user, SpaceSurvey survey, long nanos) {}

  /** The oldest first. */
  private final List<Paused> all = new ArrayList<>();

  private final LongSupplier nanos;

  /** Starts at the clock's value, so that a restarted master does not repeat a cursor. */
  private long lastCursor;

  PausedSurveys(LongSupplier nanos) {
    this.nanos = nanos;
    lastCursor = nanos.getAsLong();
  }

  /** Returns the cursor. To make room it drops a survey of the same user, but none of another. */
  synchronized String put(Optional<Identity> user, SpaceSurvey survey) {
    dropIdle();
    if (all.size() == MAX_SURVEYS) {
      all.remove(
          all.stream()
              .filter(one -> one.user.equals(user))
              .findFirst()
              .orElseThrow(() ->
                  new LeaseFsException(
                      ErrorCode.BUSY,
                      "the console is making " + MAX_SURVEYS + " reports for other users",
                      "try again, or run 'leasefs df --report'")));
    }
    String cursor = Long.toString(++lastCursor);
    all.add(new Paused(cursor, user, survey, nanos.getAsLong()));
    return cursor;
  }

  /** Removes the survey, so that only one request at a time works on it. */
  synchronized SpaceSurvey take(Optional<Identity> user, String cursor) {
    Paused found =
        all.stream()
            .filter(one -> one.cursor.equals(cursor) && one.user.equals(user))
            .findFirst()
            .orElseThrow(() ->
                new LeaseFsException(
                    ErrorCode.NOT_FOUND,
                    "the master no longer has this unfinished report",
                    "refresh the page"));
    all.remove(found);
    return found.survey;
  }

  /** Frees the surveys whose pages have been closed. */
  synchronized void dropIdle() {
    long now = nanos.getAsLong();
    all.removeIf(one -> now - one.nanos >= IDLE_NANOS);
  }
}
