package io.leasefs.master.cluster;

import io.leasefs.common.api.Heartbeat.Observations;
import io.leasefs.common.api.Heartbeat.ProbeTarget;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Finds the chunkservers that send heartbeats although their peers cannot reach them.
 *
 * <p>The servers form a ring in the order of their names, and each probes the next three. A server
 * is unreachable once two of its peers have failed for 20 s and none has succeeded meanwhile. One
 * peer is enough only if there is no other. Any success ends that state. Control loop only; no
 * clock and no I/O.
 */
public final class ProbeRing {
  private static final int TARGETS = 3;
  private static final int MAX_TARGETS = 8;
  private static final int WITNESSES = 2;

  /** A server, with the time of each peer's last complaint about it. */
  private static final class Member {
    final Server server;
    final Map<ServerId, Long> failures = new TreeMap<>();
    Member next = this;

    Member(Server server) {
      this.server = server;
    }
  }

  private final Map<ServerId, Member> ring = new HashMap<>();

  /** Finds the place of a server that joins. */
  private final NavigableMap<ServerId, Member> byName = new TreeMap<>();

  private final long silenceNanos;

  /** A server leaves the ring after this long without a heartbeat. */
  public ProbeRing(long silenceNanos) {
    this.silenceNanos = silenceNanos;
  }

  /** Records the heartbeat that the registry has just recorded. */
  public void reported(Server server, Observations observed) {
    long now = server.lastContactNanos();
    Member self = ring.get(server.id());
    if (self == null || !self.server.equals(server)) {
      self = join(server);
    }
    judge(self, now);
    for (ServerId peer : observed.reached()) {
      Member member = ring.get(peer);
      if (member != null) {
        member.failures.clear();
        member.server.reached(now);
      }
    }
    for (ServerId peer : observed.notReached()) {
      Member member = ring.get(peer);
      if (member != null && member.server.reachedNanos() <= now - Observations.SUSTAINED_NANOS) {
        member.failures.put(server.id(), now);
      }
    }
  }

  private Member join(Server server) {
    Member member = new Member(server);
    ring.put(server.id(), member);
    byName.put(server.id(), member);
    Map.Entry<ServerId, Member> before = byName.lowerEntry(server.id());
    Map.Entry<ServerId, Member> after = byName.higherEntry(server.id());
    (before == null ? byName.lastEntry() : before).getValue().next = member;
    member.next = (after == null ? byName.firstEntry() : after).getValue();
    return member;
  }

  private void judge(Member member, long now) {
    long oldest = Math.max(member.server.reachedNanos(), now - Observations.MAX_GAP_NANOS);
    member.failures.values().removeIf(nanos -> nanos < oldest);
    member.server.setUnreachable(
        member.failures.size() >= Math.clamp(ring.size() - 1, 1, WITNESSES));
  }

  /**
   * The peers that this server should probe. Unreachable ones do not count towards the three. They
   * may reach nobody themselves, so the servers after them need other witnesses.
   */
  public List<ProbeTarget> targets(ServerId prober, long now) {
    List<ProbeTarget> targets = new ArrayList<>();
    Member last = ring.get(prober);
    int reachable = 0;
    while (last != null && reachable < TARGETS && targets.size() < MAX_TARGETS) {
      Server server = last.next.server;
      if (server.id().equals(prober)) {
        break;
      }
      if (now - server.lastContactNanos() > silenceNanos) {
        ring.remove(server.id());
        byName.remove(server.id());
        last.next = last.next.next;
      } else {
        last = last.next;
        targets.add(new ProbeTarget(server.id(), server.endpoints().internal()));
        reachable += server.isUnreachable() ? 0 : 1;
      }
    }
    return targets;
  }
}
