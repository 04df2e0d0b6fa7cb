package io.leasefs.master.replication;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.term.LeaderContext;
import java.util.HashMap;
import java.util.Map;

/** Queues the affected chunks when a server goes down, returns, drains, or is declared lost. */
final class ServerWatcher {
  /** Replicas are recreated elsewhere after this many lease TTLs without a session. */
  private static final int LOST_AFTER_TTLS = 3;

  private record Condition(boolean live, boolean draining, boolean lost, boolean hasRoom) {}

  private final Map<ServerId, Condition> conditions = new HashMap<>();
  private final Map<ServerId, Long> downSince = new HashMap<>();
  private boolean reported;
  private final LeaderContext context;
  private final CheckQueue queue;

  ServerWatcher(LeaderContext context, CheckQueue queue) {
    this.context = context;
    this.queue = queue;
    context.servers.onReported(_ -> reported = true);
  }

  /** Compares every server with the last call. */
  void update(long now) {
    boolean changed = conditions.keySet().removeIf(id -> context.servers.find(id) == null);
    downSince.keySet().retainAll(conditions.keySet());
    for (Server server : context.servers.all()) {
      ServerId id = server.id();
      boolean live = context.session(id).isPresent();
      if (live) {
        downSince.remove(id);
      } else {
        downSince.putIfAbsent(id, now);
      }
      Condition current =
          new Condition(
              live, server.draining(), nanosUntilLost(id, now) == 0, server.nextDisk() != null);
      Condition before = conditions.put(id, current);
      changed |= !current.equals(before);
      // Other changes reach healthy chunks as events of the replica map.
      if (before != null && current.draining() && !before.draining()) {
        queue.addAllAt(id);
      }
    }
    if (changed || reported) {
      reported = false;
      queue.addWatched();
    }
  }

  /** Whether every live server has sent this leader a full replica report. */
  boolean reportsIn() {
    for (Server server : context.servers.all()) {
      if (!server.reportedInFull() && context.session(server.id()).isPresent()) {
        return false;
      }
    }
    return true;
  }

  /** How much longer the server may stay down; zero if it is lost. */
  long nanosUntilLost(ServerId server, long now) {
    if (context.servers.find(server) == null) {
      return 0;
    }
    long down = now - downSince.getOrDefault(server, now);
    return Math.max(0, LOST_AFTER_TTLS * context.settings.terms().ttlNanos() - down);
  }
}
