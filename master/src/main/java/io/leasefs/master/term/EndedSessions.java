package io.leasefs.master.term;

import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.SessionEntry;
import java.util.List;

/** Tells chunkservers which sessions have ended: all up to a watermark, except the living. */
public final class EndedSessions {
  private static final int MOST_LIVING = 1_000;

  private long watermark;
  private List<SessionId> living = List.of();
  private final StateReads state;

  EndedSessions(StateReads state) {
    this.state = state;
  }

  /** Called after sessions have ended. */
  public void refresh() {
    // One read: a session that began between two reads would be reported as ended.
    state.read(
        view -> {
          List<SessionId> alive = view.sessions().stream().map(SessionEntry::session).toList();
          if (alive.size() <= MOST_LIVING) {
            watermark = view.lastApplied();
            living = alive;
          }
          return alive;
        });
  }

  /** Zero if there is nothing to tell. */
  public long watermark() {
    return watermark;
  }

  public List<SessionId> living() {
    return living;
  }
}
