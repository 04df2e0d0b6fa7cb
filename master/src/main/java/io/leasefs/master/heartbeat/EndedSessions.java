package io.leasefs.master.heartbeat;

import io.leasefs.common.api.SessionChanges;
import io.leasefs.master.state.SessionReads;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.StateReads;
import java.util.Optional;

/** Tells chunkservers which sessions have ended (protocol, section 2). Control loop only. */
public final class EndedSessions {
  /** If many servers need long lists at once, they get two million ids per second between them. */
  private static final long NANOS_PER_ID = 500;

  private static final long BURST_NANOS = 50_000_000;

  private final StateReads state;
  private long spentUntilNanos = Long.MIN_VALUE;

  public EndedSessions(StateReads state) {
    this.state = state;
  }

  /**
   * The changes for a server that knows this watermark; none if that is current, or it has to wait.
   */
  public Optional<SessionChanges> since(long knownWatermark, long now) {
    if (spentUntilNanos > now + BURST_NANOS) {
      return Optional.empty();
    }
    // One read: a session that began between two reads would be reported as ended.
    Optional<SessionChanges> changes = state.read(view -> read(view, knownWatermark));
    int ids = changes.map(some -> some.begun().size() + some.ended().size()).orElse(0);
    spentUntilNanos = Math.max(spentUntilNanos, now) + ids * NANOS_PER_ID;
    return changes;
  }

  /** The whole list, which a server takes whatever it knew before. It never has to wait. */
  SessionChanges complete() {
    return state.read(view -> new SessionReads(view).changesSince(0));
  }

  private static Optional<SessionChanges> read(StateView view, long knownWatermark) {
    SessionReads sessions = new SessionReads(view);
    return sessions.anyEndedAfter(knownWatermark)
        ? Optional.of(sessions.changesSince(knownWatermark))
        : Optional.empty();
  }
}
