package io.leasefs.master.replication;

import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.RepairDelays;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Queues the affected chunks when a server goes down, returns, drains, or is declared lost. */
public final class ServerWatcher {
  /**
   * A server without a session.
   *
   * @param noticedNanos when this leader found it so
   * @param clean whether it announced its stop
   */
  private record Outage(long noticedNanos, boolean clean) {}

  private record Condition(
      boolean live, boolean draining, boolean lost, boolean hasRoom, long failedDisks) {}

  private final Map<ServerId, Condition> conditions = new HashMap<>();
  private final Map<ServerId, Outage> outages = new HashMap<>();
  private final Map<ServerId, Long> liveSince = new HashMap<>();
  private final Map<ServerId, List<DiskId>> blockedDrains = new HashMap<>();

  /** The servers that have sent a heartbeat or changed in the log since the last update. */
  private final Set<ServerId> changed = new TreeSet<>();

  /** The servers whose chunks are to be queued as soon as they owe no report. */
  private final Set<ServerId> awaited = new TreeSet<>();

  /** The servers that could take a copy at the last update. */
  private final Set<ServerId> targets = new HashSet<>();

  private final ControlSettings settings;
  private final Term term;
  private final StateReads metadata;
  private final ServerView servers;
  private final CheckQueue queue;

  public ServerWatcher(TermContext context, ServerRegistry registry, CheckQueue queue) {
    this.settings = context.settings();
    this.term = context.term();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.queue = queue;
    registry.onChanged(changed::add);
    registry.onReported(server -> {
      awaited.remove(server);
      queue.serverChanged(server);
    });
  }

  /** Compares the servers that may have changed, or are down, with the last call. */
  void update(long now) {
    changed.addAll(outages.keySet());
    for (ServerId id : changed) {
      Server server = servers.find(id);
      if (server == null) {
        forget(id);
      } else {
        compare(server, now);
      }
    }
    changed.clear();
    for (ServerId id : List.copyOf(awaited)) {
      if (!owesReport(id)) {
        awaited.remove(id);
        queue.serverChanged(id);
      }
    }
  }

  private void compare(Server server, long now) {
    ServerId id = server.id();
    Condition current =
        new Condition(
            trackOutage(id, now),
            servers.status(server).isDraining(),
            nanosUntilLost(id, now) == 0,
            server.nextDisk() != null,
            server.disks().stream().filter(DiskReport::failed).count());
    Condition before = conditions.put(id, current);
    if (!current.equals(before)) {
      awaited.add(id);
    }
    // Other changes reach healthy chunks as events of the replica map.
    if (before != null && current.draining() && !before.draining()) {
      queue.addAllAt(id);
    }
    if (!blockedDrains.getOrDefault(id, List.of()).containsAll(server.blockedDrains())) {
      queue.addAllAt(id);
    }
    blockedDrains.put(id, server.blockedDrains());
    trackTarget(id, current.hasRoom());
  }

  private void trackTarget(ServerId id, boolean hasRoom) {
    if (hasRoom && servers.status(id).occupiesRack()) {
      targets.add(id);
    } else {
      targets.remove(id);
    }
  }

  private void forget(ServerId id) {
    conditions.remove(id);
    outages.remove(id);
    liveSince.remove(id);
    blockedDrains.remove(id);
    awaited.remove(id);
    targets.remove(id);
    queue.serverRemoved(id);
  }

  /** The number of live servers that have room and are not draining, as of the last update. */
  int targetCount() {
    return targets.size();
  }

  /** Holds the chunk back if a logged server of it or its stripe owes a report; says if so. */
  boolean holdForReport(ChunkEntry entry) {
    List<ChunkEntry> stripe = metadata.read(view -> view.stripes().members(entry.handle()));
    for (ChunkEntry member : stripe.isEmpty() ? List.of(entry) : stripe) {
      if (holdForReport(entry.handle(), loggedServers(member))) {
        return true;
      }
    }
    return false;
  }

  /** Holds the chunk back if one of these servers owes a report; says if so. */
  boolean holdForReport(ChunkHandle chunk, Collection<ServerId> involved) {
    for (ServerId server : involved) {
      if (owesReport(server)) {
        queue.hold(chunk, server);
        awaited.add(server);
        return true;
      }
    }
    return false;
  }

  boolean owesReport(ServerId server) {
    return servers.status(server).owesFullReport();
  }

  /** The servers of the chunk's members and learners. */
  static List<ServerId> loggedServers(ChunkEntry entry) {
    List<ServerId> found = new ArrayList<>();
    entry.active().members().forEach(member -> found.add(member.server()));
    entry.learners().forEach(learner -> found.add(learner.member().server()));
    return found;
  }

  /** Starts or ends the server's outage, and returns whether the server is alive. */
  private boolean trackOutage(ServerId id, long now) {
    boolean live = servers.status(id).isAlive();
    if (live) {
      outages.remove(id);
      liveSince.putIfAbsent(id, now);
    } else {
      liveSince.remove(id);
      outages.put(id, outage(id, now));
    }
    return live;
  }

  /** Whether every live server has sent this leader a full replica report. */
  boolean reportsIn() {
    return !servers.any(ServerStatus::owesFullReport);
  }

  /** How much longer the server may stay down; zero if it is lost. */
  long nanosUntilLost(ServerId server, long now) {
    if (servers.find(server) == null) {
      return 0;
    }
    Outage outage = outage(server, now);
    RepairDelays delays = settings.repairDelays();
    long down = downNanos(server, now - outage.noticedNanos(), now);
    long stopLeft =
        outage.clean() ? delays.stopNanos() - term.outages().stoppedNanos(server).orElse(down) : 0;
    // A server that came back during the election needs a moment to find the new leader.
    long graceLeft =
        Math.min(delays.crashNanos(), settings.terms().evidenceNanos()) - (now - term.startNanos());
    return servers
        .status(server)
        .repairWaitNanos(Math.max(delays.crashNanos() - down, graceLeft), stopLeft, now);
  }

  /** Counts from when this leader noticed the outage, unless that began in an earlier term. */
  private long downNanos(ServerId server, long sinceNoticed, long now) {
    long measured = term.outages().downNanos(server).orElse(sinceNoticed);
    boolean inherited = measured > now - term.startNanos() + settings.terms().heartbeatNanos();
    // The measured time is the shorter one after a shutdown of all chunkservers.
    return inherited ? measured : Math.min(measured, sinceNoticed);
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
    return new Outage(
        now,
        Optional.ofNullable(servers.find(id))
            .flatMap(Server::stoppedMillis)
            .or(() -> metadata.read(view -> view.stoppedMillis(id)))
            .isPresent());
  }
}
