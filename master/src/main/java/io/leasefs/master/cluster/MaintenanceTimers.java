package io.leasefs.master.cluster;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.session.MaintenanceTable;
import java.util.HashMap;
import java.util.Map;

/**
 * When each logged maintenance ends, on this leader's monotonic clock. The wall clock only tells a
 * new leader how much has passed. It uses its own until it knows the time of most servers.
 */
public final class MaintenanceTimers {
  private record Deadline(MaintenanceTable.Window window, long endNanos) {}

  private final Map<ServerId, Deadline> deadlines = new HashMap<>();

  /** The windows of earlier terms that only this leader's wall clock has measured. */
  private final Map<ServerId, MaintenanceTable.Window> unconfirmed = new HashMap<>();

  private boolean started;

  /**
   * The first call takes over the windows of earlier terms. A window that is new later starts now.
   */
  public void sync(Map<ServerId, MaintenanceTable.Window> logged, long wallMillis, long now) {
    if (!started) {
      started = true;
      unconfirmed.putAll(logged);
      measureUnconfirmed(wallMillis, now);
    }
    unconfirmed.entrySet().retainAll(logged.entrySet());
    deadlines
        .entrySet()
        .removeIf(known -> !known.getValue().window().equals(logged.get(known.getKey())));
    logged.forEach((server, window) ->
        deadlines.putIfAbsent(server, deadline(window, window.startMillis(), now)));
  }

  /** Measures the windows of earlier terms again, once, by the time of most servers. */
  public void confirm(long majorityMillis, long now) {
    measureUnconfirmed(majorityMillis, now);
    unconfirmed.clear();
  }

  private void measureUnconfirmed(long wallMillis, long now) {
    unconfirmed.forEach(
        (server, window) -> deadlines.put(server, deadline(window, wallMillis, now)));
  }

  private static Deadline deadline(MaintenanceTable.Window window, long wallMillis, long now) {
    long passed = Math.clamp(wallMillis - window.startMillis(), 0, window.durationMillis());
    return new Deadline(window, now + (window.durationMillis() - passed) * 1_000_000);
  }

  /** Zero unless the server is in maintenance. */
  long leftNanos(ServerId server, long now) {
    Deadline deadline = deadlines.get(server);
    return deadline == null ? 0 : Math.max(0, deadline.endNanos() - now);
  }
}
