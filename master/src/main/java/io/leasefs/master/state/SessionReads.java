package io.leasefs.master.state;

import io.leasefs.common.api.SessionChanges;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.SessionId;
import java.util.List;

/** Reads which sessions have begun and ended. It must not be kept beyond the read of its view. */
public final class SessionReads {
  private final StateView view;

  public SessionReads(StateView view) {
    this.view = view;
  }

  /**
   * Whether this master has applied the end of a session, or a restore, after this ordinal. An
   * eviction counts too, because the ends that precede a checkpoint are not remembered.
   */
  public boolean anyEndedAfter(long ordinal) {
    return view.sessions.recentEnds().lastOrdinal() > ordinal
        || view.evicted.requiredWatermark() > ordinal
        || view.generation() > Ordinal.generation(ordinal);
  }

  public SessionChanges changesSince(long watermark) {
    return new SessionChanges(
        watermark,
        view.lastApplied(),
        List.copyOf(view.sessions.sessions().tailMap(new SessionId(watermark)).keySet()),
        watermark == 0 ? List.of() : view.sessions.recentEnds().liveAt(watermark),
        view.sessions.digest());
  }
}
