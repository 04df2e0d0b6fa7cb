package io.leasefs.master.replication;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.reconfig.ReconfigurationKind;
import io.leasefs.master.reconfig.ReconfigurationRequests;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;

/**
 * Moves leases off servers that are draining or in maintenance. A drain moves replicas through
 * ordinary repair.
 */
public final class Decommissioner {
  private final StateReads metadata;
  private final ServerView servers;
  private final ReconfigurationRequests requests;

  public Decommissioner(StateReads metadata, ServerView servers, ReconfigurationRequests requests) {
    this.requests = requests;
    this.metadata = metadata;
    this.servers = servers;
  }

  /**
   * Begins each reconfiguration while the old primary still serves, to keep the write gap short.
   */
  public void handOverLeases() {
    for (Server server : servers.where(ServerStatus::shouldGiveUpLeases)) {
      SessionId session = servers.session(server.id()).orElse(null);
      if (session == null) {
        continue;
      }
      for (ChunkHandle chunk : metadata.read(view -> view.leasesOf(session))) {
        ChunkEntry entry = metadata.chunk(chunk);
        if (entry != null && entry.pending().isEmpty() && hasSuccessor(entry, server.id())) {
          requests.want(chunk, ReconfigurationReason.HAND_OVER, ReconfigurationKind.REVOKE);
        }
      }
    }
  }

  private boolean hasSuccessor(ChunkEntry entry, ServerId holder) {
    return Loops.any(
        entry.active().members(),
        member ->
            !member.server().equals(holder) && servers.status(member.server()).mayHoldLease());
  }
}
