package io.leasefs.common.api;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import java.util.Optional;

/**
 * Something that a client holds for a limited time, as operators see it.
 *
 * @param name the delegated directory, or the name of the lock; empty if the row is a whole session
 * @param path the delegated directory, or the file that a range lock stands for
 * @param holder the name that the client gave
 * @param count the number of cache leases or locked ranges, and otherwise 1; 0 if it is unknown
 * @param remainingNanos until the session expires, unless it is renewed
 */
public record ClientLease(
    Kind kind,
    String name,
    Optional<FilePath> path,
    String holder,
    SessionId session,
    int count,
    State state,
    long remainingNanos) {
  /** A page has the rows of at most this many names. */
  public static final int PAGE = 250;

  /** What is held. */
  public enum Kind {
    DELEGATION,
    LOCK,
    /** A session's ranges of one name. */
    RANGE_LOCK,
    /** A session's shared cache leases. */
    CACHE
  }

  /** Whether others are waiting for it to end. */
  public enum State {
    HELD,
    /** It, or some of them, has been recalled or revoked, or has a queue. */
    WANTED,
    /** Its session is from an earlier leader, so it may cover any path. */
    INHERITED
  }
}
