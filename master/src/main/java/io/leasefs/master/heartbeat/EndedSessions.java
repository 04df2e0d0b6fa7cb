package io.leasefs.master.heartbeat;

import io.leasefs.common.api.SessionChanges;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.SessionReads;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.StateReads;
import java.util.List;
import java.util.Optional;

/** Tells chunkservers which sessions have ended (protocol, section 2). Control loop only. */
public final class EndedSessions {
  /**
   * The longest list for a server of release 0.5 or earlier. Its watermark stops at the oldest live
   * session that does not fit.
   */
  static final int MAX_LIVE_SESSIONS = 8192;

  /** If many servers need long lists at once, they get two million ids per second between them. */
  private static final long NANOS_PER_ID = 500;

  private static final long BURST_NANOS = 50_000_000;

  /** Has either the changes, or for an older server a watermark and all live sessions below it. */
  public record Notice(long watermark, List<SessionId> living, Optional<SessionChanges> changes) {
    public static final Notice NONE = new Notice(0, List.of(), Optional.empty());

    int ids() {
      return changes.map(some -> some.begun().size() + some.ended().size()).orElse(living.size());
    }
  }

  private final StateReads state;
  private long spentUntilNanos = Long.MIN_VALUE;

  /** The notice that all older servers share, and the ordinal at which it was read. */
  private Notice wholeList = Notice.NONE;

  private long listedAt;

  public EndedSessions(StateReads state) {
    this.state = state;
  }

  /**
   * The notice for a server that knows this watermark; none if that is current, or it has to wait.
   */
  public Notice since(long knownWatermark, boolean acceptsChanges, long now) {
    if (spentUntilNanos > now + BURST_NANOS) {
      return Notice.NONE;
    }
    // One read: a session that began between two reads would be reported as ended.
    Notice notice = state.read(view -> read(view, knownWatermark, acceptsChanges));
    spentUntilNanos = Math.max(spentUntilNanos, now) + notice.ids() * NANOS_PER_ID;
    return notice;
  }

  /** The whole list, which a server takes whatever it knew before. It never has to wait. */
  Notice complete() {
    return new Notice(
        0, List.of(), Optional.of(state.read(view -> new SessionReads(view).changesSince(0))));
  }

  private Notice read(StateView view, long knownWatermark, boolean acceptsChanges) {
    SessionReads sessions = new SessionReads(view);
    if (!sessions.anyEndedAfter(knownWatermark)) {
      return Notice.NONE;
    }
    if (acceptsChanges) {
      return new Notice(0, List.of(), Optional.of(sessions.changesSince(knownWatermark)));
    }
    if (sessions.anyEndedAfter(listedAt)) {
      listedAt = view.lastApplied();
      wholeList = list(sessions, listedAt);
    }
    return wholeList.watermark > knownWatermark ? wholeList : Notice.NONE;
  }

  private static Notice list(SessionReads sessions, long lastApplied) {
    List<SessionId> alive = sessions.oldest(MAX_LIVE_SESSIONS + 1);
    return alive.size() <= MAX_LIVE_SESSIONS
        ? new Notice(lastApplied, alive, Optional.empty())
        : new Notice(
            alive.getLast().value(), alive.subList(0, MAX_LIVE_SESSIONS), Optional.empty());
  }
}
