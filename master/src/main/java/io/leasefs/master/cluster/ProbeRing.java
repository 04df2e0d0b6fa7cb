package io.leasefs.master.cluster;

import io.leasefs.common.api.Heartbeat.Observations;
import io.leasefs.common.api.Heartbeat.ProbeTarget;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import java.util.ArrayList;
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
  private record Member(Server server, Map<ServerId, Long> failures) {}

  private final NavigableMap<ServerId, Member> ring = new TreeMap<>();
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
      self = new Member(server, new TreeMap<>());
      ring.put(server.id(), self);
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
    ServerId last = prober;
    int reachable = 0;
    while (reachable < TARGETS && targets.size() < MAX_TARGETS && ring.containsKey(prober)) {
      Map.Entry<ServerId, Member> next = ring.higherEntry(last);
      Server server = (next == null ? ring.firstEntry() : next).getValue().server;
      last = server.id();
      if (last.equals(prober)) {
        break;
      }
      if (now - server.lastContactNanos() > silenceNanos) {
        ring.remove(last);
      } else {
        targets.add(new ProbeTarget(last, server.endpoints().internal()));
        reachable += server.isUnreachable() ? 0 : 1;
      }
    }
    return targets;
  }
}
