package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Says which members of a sealed chunk a deletion may rely on. */
final class Redundancy {
  private final EventLoop loop;
  private final ClusterView cluster;

  /** The time for a master to learn of a loss, and for a command from before that to be sent. */
  private final long noticeNanos;

  /** When each server last started, or had a disk fail or return. */
  private final Map<ServerId, Long> changedAt = new HashMap<>();

  Redundancy(EventLoop loop, ClusterView cluster, long sessionNanos) {
    this.loop = loop;
    this.cluster = cluster;
    this.noticeNanos = 2 * sessionNanos;
  }

  void disksChanged(ServerId server) {
    changedAt.put(server, loop.now());
  }

  /** The member's replica, if it has the logged content on a working disk of a running server. */
  Optional<ChunkServer.Copy> examine(Member member, ChunkEntry entry) {
    ChunkSeal seal = entry.seal().orElseThrow();
    return sealed(member, entry).filter(held -> held.stored().committedSerial() >= seal.serial());
  }

  /** The same, but its disk may have yet to apply the commit of the records that it holds. */
  private Optional<ChunkServer.Copy> sealed(Member member, ChunkEntry entry) {
    return Optional.ofNullable(cluster.replica(member, entry.handle()))
        .filter(held -> !cluster.hasFailed(member.server(), held.core().report().disk()))
        .filter(held -> holdsSeal(held.core(), entry));
  }

  /**
   * A member that has fsynced the start of the logged version holds all of the chunk, even before
   * the master's next response tells it that this is committed.
   */
  private static boolean holdsSeal(ReplicaCore core, ChunkEntry entry) {
    long version = entry.active().version();
    return core.report().seal().equals(entry.seal())
        || (version > 1
            && core.report().accepted() == version
            && core.report().lastSerial() >= entry.seal().orElseThrow().serial()
            && core.holdsAcknowledged(version, entry.seal()));
  }

  /** Whether the member cannot be examined, and the master may not know that yet. */
  boolean seemsIntact(StateView view, Member member, ChunkEntry entry) {
    return examine(member, entry).isEmpty()
        && hasSession(view, member.server())
        && !isSettled(view, member.server());
  }

  /** Whether the master has had the time to learn what the server and its disks hold. */
  boolean isSettled(StateView view, ServerId server) {
    return hasSession(view, server)
        && cluster.servers.containsKey(server)
        && loop.now() - changedAt.getOrDefault(server, 0L) >= noticeNanos;
  }

  /** The members that have the logged content, or that the master may take to have it. */
  List<Member> remaining(StateView view, ChunkEntry entry, Predicate<Member> leftOut) {
    return entry.active().members().stream()
        .filter(one -> !leftOut.test(one) && hasSession(view, one.server()))
        .filter(one -> sealed(one, entry).isPresent() || seemsIntact(view, one, entry))
        .toList();
  }

  /** Whether at least {@code least} members remain. */
  boolean keeps(StateView view, ChunkEntry entry, long least, Predicate<Member> leftOut) {
    if (!entry.isSealed()) {
      return entry.active().members().stream().filter(one -> hasSession(view, one.server())).count()
          >= least;
    }
    List<Member> remaining = remaining(view, entry, leftOut);
    return remaining.stream().filter(one -> sealed(one, entry).isPresent()).count() >= least
        || loop.exempts(Exemption.I29_UNEXAMINED, remaining.size() >= least);
  }

  private static boolean hasSession(StateView view, ServerId server) {
    return view.server(server).flatMap(ServerEntry::session).isPresent();
  }
}
