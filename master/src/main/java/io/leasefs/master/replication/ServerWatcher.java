package io.leasefs.master.replication;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.term.LeaderContext;
import io.leasefs.master.term.RepairDelays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Queues the affected chunks when a server goes down, returns, drains, or is declared lost. */
final class ServerWatcher {
  /** When this leader found a server without a session, and what was left of its stop delay. */
  private record Outage(long sinceNanos, long stopDelayNanos) {}

  private record Condition(boolean live, boolean draining, boolean lost, boolean hasRoom) {}

  private final Map<ServerId, Condition> conditions = new HashMap<>();
  private final Map<ServerId, Outage> outages = new HashMap<>();
  private final Map<ServerId, Long> liveSince = new HashMap<>();
  private final Map<ServerId, List<DiskId>> blockedDrains = new HashMap<>();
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
    outages.keySet().retainAll(conditions.keySet());
    liveSince.keySet().retainAll(conditions.keySet());
    blockedDrains.keySet().retainAll(conditions.keySet());
    for (Server server : context.servers.all()) {
      ServerId id = server.id();
      boolean live = context.session(id).isPresent();
      if (live) {
        outages.remove(id);
        liveSince.putIfAbsent(id, now);
      } else {
        liveSince.remove(id);
        outages.put(id, outage(id, now));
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
      if (!blockedDrains.getOrDefault(id, List.of()).containsAll(server.blockedDrains())) {
        queue.addAllAt(id);
      }
      blockedDrains.put(id, server.blockedDrains());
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
    Outage outage = outage(server, now);
    long delay =
        Math.max(
            context.settings.repairDelays().crashNanos(),
            context.draining(server) ? 0 : outage.stopDelayNanos());
    long maintenance = context.draining(server) ? 0 : context.maintenance.leftNanos(server, now);
    return Math.max(maintenance, delay - (now - outage.sinceNanos()));
  }

  /** How long the server has had a session under this leader. */
  long liveNanos(ServerId server, long now) {
    return now - liveSince.getOrDefault(server, now);
  }

  private Outage outage(ServerId id, long now) {
    Outage known = outages.get(id);
    if (known != null) {
      return known;
    }
    RepairDelays delays = context.settings.repairDelays();
    return new Outage(
        now,
        Optional.ofNullable(context.servers.find(id))
            .flatMap(Server::stoppedMillis)
            .or(() -> context.read(view -> view.stoppedMillis(id)))
            .map(stopped -> delays.stopNanosLeft(context.clock.wallMillis() - stopped))
            .orElse(0L));
  }
}
