package io.leasefs.master.state.session;

import io.leasefs.common.model.SessionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The sessions that have ended most recently. Followers keep them too, so a new leader can continue
 * to send chunkservers differences. They are in no checkpoint, and applying the log never reads
 * them.
 */
public final class RecentEnds {
  private static final int CAPACITY = 32_768;

  private record End(SessionId session, long ordinal) {}

  private final Deque<End> newestFirst = new ArrayDeque<>();

  RecentEnds() {}

  void add(SessionId session, long ordinal) {
    newestFirst.addFirst(new End(session, ordinal));
    if (newestFirst.size() > CAPACITY) {
      newestFirst.removeLast();
    }
  }

  /** The entry that last ended a session; 0 if none is remembered. */
  public long lastOrdinal() {
    return newestFirst.isEmpty() ? 0 : newestFirst.getFirst().ordinal;
  }

  /** Those that began before this ordinal and ended after it. */
  public List<SessionId> liveAt(long ordinal) {
    List<SessionId> found = new ArrayList<>();
    for (End end : newestFirst) {
      if (end.ordinal <= ordinal) {
        break;
      }
      if (end.session.value() < ordinal) {
        found.add(end.session);
      }
    }
    return found;
  }
}
