package io.leasefs.master.tolerance;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.replication.ReplicaHealth;
import io.leasefs.master.replication.ReplicationPlanner.Health;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Finds the servers that have all of a chunk, including those that do not answer at the moment. */
final class Holders {
  private final Clock clock;
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final ReplicaHealth health;

  Holders(TermContext context, ReplicaHealth health) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.health = health;
  }

  List<ServerId> of(ChunkEntry entry) {
    return of(entry, replicas.of(entry.handle()));
  }

  List<ServerId> of(ChunkEntry entry, Map<ServerId, ReplicaReport> reports) {
    List<ServerId> holders = new ArrayList<>();
    for (Member member : entry.active().members()) {
      if (isIntact(entry, member, reports.get(member.server()))) {
        holders.add(member.server());
      }
    }
    return holders;
  }

  /** The servers whose replicas are still counted although they, or one of their disks, hang. */
  List<ServerId> unresponsive() {
    return servers.where(ServerStatus::hasUnreachableReplicas).stream()
        .map(Server::id)
        .filter(server -> metadata.read(view -> view.chunkCountAt(server)) > 0)
        .toList();
  }

  private boolean isIntact(ChunkEntry entry, Member member, @Nullable ReplicaReport report) {
    if (report == null) {
      return mayBeUnreported(member) && isTrusted(entry, member);
    }
    return report.replica().equals(member.replica())
        && (ReplicaFacts.isWhole(entry, report)
            || (!ReplicaFacts.hasDiverged(entry, report) && isTrusted(entry, member)));
  }

  /**
   * A replica is logged before it is reported, but one of an earlier session is in the full report.
   */
  private boolean mayBeUnreported(Member member) {
    Server server = servers.find(member.server());
    return server != null
        && server.reportedInFull()
        && server.diskUsable(member.disk())
        && server
            .logged()
            .session()
            .filter(session -> member.replica().value() > session.value())
            .isPresent();
  }

  private boolean isTrusted(ChunkEntry entry, Member member) {
    Health found = health.of(entry, member, clock.nanos());
    return found == Health.GOOD || found == Health.DRAINING;
  }
}
