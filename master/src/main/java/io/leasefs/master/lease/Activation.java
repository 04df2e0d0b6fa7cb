package io.leasefs.master.lease;

import io.leasefs.common.api.Heartbeat.Command;
import io.leasefs.common.api.Heartbeat.VersionStarted;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.lease.Reconfiguration.Plan;
import io.leasefs.master.lease.Reconfiguration.Servers;
import io.leasefs.master.lease.Reconfiguration.Settings;
import io.leasefs.master.lease.Reconfiguration.Waiting;
import io.leasefs.master.lease.Replies.Promise;
import io.leasefs.master.log.Operation.Activate;
import io.leasefs.master.log.Operation.LeaseId;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.Operation.RevokeLease;
import io.leasefs.master.log.Operation.SealChunk;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The last step of a reconfiguration: it grants the new version's lease, or seals the chunk.
 * Neither happens while the old lease could still allow a conflicting write.
 */
record Activation(
    ChunkEntry chunk,
    Servers servers,
    Settings settings,
    Replies replies,
    PrimaryChoice primaries) {
  /**
   * @param started the replicas that have started the version
   */
  Plan plan(List<Participant> started, Map<ServerId, Command> commands) {
    Pending pending = chunk.pending().orElseThrow();
    VersionStarted start = replies.startOf(started.get(0));
    for (Participant participant : started) {
      if (replies.startOf(participant).firstSerial() != start.firstSerial()) {
        // Impossible with one seed in one incarnation; never activate such a version.
        throw new IllegalStateException(
            "version starts differ chunk=" + chunk.handle() + " " + start + " " + participant);
      }
    }
    if (start.seal().isPresent() && pending.reason() != ReconfigurationReason.REOPEN) {
      return seal(start, start.seal().get(), started, commands);
    }
    List<Participant> members = primaries.chain(started, settings.minReplicas());
    if (members.isEmpty()) {
      return Plan.waiting(
          commands,
          new Waiting("a member that may become primary", Optional.empty(), Long.MAX_VALUE));
    }
    ServerId chosen = members.getFirst().member().server();
    SessionId session = servers.session(chosen).orElseThrow();
    if (!canGrantTo(chunk, session)) {
      return awaitLeaseEnd(chunk, commands);
    }
    return Plan.proposing(
        commands,
        new Activate(
            chunk.handle(),
            start.version(),
            session,
            members,
            start.firstSerial(),
            settings.minReplicas()));
  }

  private Plan seal(
      VersionStarted start,
      ChunkSeal seal,
      List<Participant> started,
      Map<ServerId, Command> commands) {
    boolean overwrites = false;
    for (Promise reply : replies.promises().values()) {
      overwrites |= reply.answer().overwritesAboveCommitted();
    }
    // The history comes from the seed. Without its reply, this leader cannot rule out uncommitted
    // overwrites, so it also waits for the lease to end.
    if ((overwrites || !replies.promises().containsKey(start.seed()))
        && chunk.lease().isPresent()) {
      return awaitLeaseEnd(chunk, commands);
    }
    return Plan.proposing(
        commands,
        new SealChunk(
            chunk.handle(),
            start.version(),
            seal,
            started,
            start.firstSerial(),
            settings.minReplicas(),
            0));
  }

  /**
   * Waits for the old lease to end, revoking it first if necessary. It is still unrevoked if the
   * primary is alive but replied too late to take part, and would otherwise be renewed forever.
   */
  private static Plan awaitLeaseEnd(ChunkEntry chunk, Map<ServerId, Command> commands) {
    ChunkEntry.Lease lease = chunk.lease().orElseThrow();
    return lease.revoked()
        ? Plan.waiting(commands, leaseWait(chunk))
        : Plan.proposing(
            commands,
            new RevokeLease(new LeaseId(chunk.handle(), lease.version(), lease.session())));
  }

  /** Whether the chunk has no logged lease that conflicts with a grant to this session. */
  private static boolean canGrantTo(ChunkEntry chunk, SessionId session) {
    return chunk.lease().isEmpty()
        || (chunk.lease().get().session().equals(session) && !chunk.lease().get().revoked());
  }

  private static Waiting leaseWait(ChunkEntry chunk) {
    return new Waiting(
        "the lease of version " + chunk.lease().orElseThrow().version() + " to end",
        Optional.of(chunk.lease().orElseThrow().server()),
        Long.MAX_VALUE);
  }
}
