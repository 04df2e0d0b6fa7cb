package io.leasefs.simulator.rules;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * I31: a readmitted replica has the logged version and seal, has been verified, and awaits no
 * delete command of the leader that readmits it.
 */
final class ReadmissionRules {
  static final String NAME = "I31.readmission";

  /** A delete command, which ends with the session in which it was sent. */
  private record Order(ReplicaName name, long term, Optional<SessionId> session) {}

  private final EventLoop loop;
  private final ClusterView cluster;
  private final VerificationRules verifications;
  private final Set<Order> orders = new HashSet<>();

  ReadmissionRules(EventLoop loop, ClusterView cluster, VerificationRules verifications) {
    this.loop = loop;
    this.cluster = cluster;
    this.verifications = verifications;
  }

  void answered(ServerId server, Heartbeat.Response response) {
    for (Heartbeat.Command command : response.commands()) {
      if (command instanceof Heartbeat.DeleteCommand delete) {
        orders.add(
            new Order(
                new ReplicaName(server, delete.chunk(), delete.replica()),
                response.term(),
                cluster.read(view -> sessionOf(view, server))));
      }
    }
  }

  /** A fault may have damaged the replica since it was reported. */
  void readmitted(Operation.ReadmitReplica operation, StateView view) {
    ChunkEntry entry = view.chunk(operation.chunk()).orElseThrow();
    Member member = operation.replica().member();
    ReplicaName name = ReplicaName.of(member, entry.handle());
    loop.note("READMITTED " + name);
    loop.evaluated(PlacementRules.NAME, NAME);
    cluster.released.remove(name);
    Heartbeat.ReplicaReport report = cluster.report(member, entry.handle());
    if (report != null
        && report.state() != Heartbeat.ReplicaState.DAMAGED
        && (report.accepted() < entry.active().version() || !report.seal().equals(entry.seal()))) {
      loop.violated(NAME, "readmitted " + report + " to " + entry);
    }
    if (!verifications.isVerified(name)) {
      loop.violated(NAME, name + " is readmitted without a verification");
    }
    if (orders.contains(new Order(name, operation.term(), sessionOf(view, member.server())))) {
      loop.violated(NAME, name + " is readmitted after a command to delete it");
    }
  }

  private static Optional<SessionId> sessionOf(StateView view, ServerId server) {
    return view.server(server).flatMap(ServerEntry::session);
  }
}
