package io.leasefs.master.state;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;

/** Compares the term in which an operation was decided with that of its log entry. */
final class Terms {
  private Terms() {}

  /**
   * Rejects an entry from another term. A decision based on what only the leader knows, such as its
   * clock or the health of servers, is valid only in the term in which it was made.
   *
   * @param decidedIn 0 in entries stored by older releases, which did not record it
   */
  static void checkSame(long decidedIn, long entryTerm) {
    if (decidedIn != 0 && decidedIn != entryTerm) {
      throw new LeaseFsException(
          ErrorCode.NOT_LEADER,
          "it was decided in term " + decidedIn + ", but logged in term " + entryTerm);
    }
  }
}
