package io.leasefs.master.replication;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.gc.ReplicaDeleter;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.gc.ReplicaVerifier;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import java.util.Map;

/**
 * Makes the useful replicas of a returning server members again, once it has verified them.
 *
 * <p>No delete command may be on its way to such a replica. A command ends with its session, so it
 * is enough that the session began in this term, that this leader has sent none, and that it sends
 * none until the log has decided.
 *
 * <p>An older session is accepted if the chunk cannot get a second replica in any other way. Should
 * an earlier leader's command still delete the replica, the chunk is no worse off than before.
 *
 * <p>A chunk's readmissions are finished before its excess is removed, so that a removed replica is
 * not taken for one that has returned.
 */
public final class Readmission {
  /** Chunks in the full report of a new session that have not been examined yet. */
  private final ChunkSet returned = new ChunkSet();

  /** Those of the returned chunks for which a server's session may be from an earlier term. */
  private final ChunkSet anySession = new ChunkSet();

  private final Term term;
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaVerifier verifier;
  private final ReplicaFacts replicaFacts;
  private final ReplicaHealth health;
  private final MembershipLog membership;
  private final ReplicaDeleter deleter;
  private final RestoredChunks restored;

  public Readmission(
      TermContext context,
      ReplicaVerifier verifier,
      ReplicaFacts replicaFacts,
      ReplicaHealth health,
      MembershipLog membership,
      ReplicaDeleter deleter,
      RestoredChunks restored) {
    this.restored = restored;
    this.term = context.term();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.verifier = verifier;
    this.replicaFacts = replicaFacts;
    this.health = health;
    this.membership = membership;
    this.deleter = deleter;
  }

  void replicaChanged(ServerId id, ChunkHandle chunk) {
    Server server = servers.find(id);
    if (server != null && !server.reportedInFull() && hasNewSession(id)) {
      returned.add(chunk);
    }
  }

  /**
   * Has the next check consider all former replicas of a chunk that is down to one member. Returns
   * false if none of them qualifies.
   */
  boolean reconsider(ChunkEntry entry, Map<ServerId, ReplicaReport> reports) {
    boolean found =
        reports.entrySet().stream()
            .filter(one -> isIntact(entry, one.getKey(), one.getValue()))
            .anyMatch(one -> mayHoldInAnySession(entry, one.getKey()));
    if (found) {
      returned.add(entry.handle());
      anySession.add(entry.handle());
    }
    return found;
  }

  void forget(ChunkHandle chunk) {
    anySession.remove(chunk);
    if (returned.remove(chunk)) {
      verifier.forget(chunk);
    }
  }

  /** Starts the next readmission, if any. Returns whether repair and collection must wait. */
  boolean check(ChunkEntry entry, Map<ServerId, ReplicaReport> reports, boolean misplaced) {
    ChunkHandle chunk = entry.handle();
    if (!returned.contains(chunk)
        && !(isLastResort(entry, reports) && reconsider(entry, reports))) {
      return false;
    }
    boolean retry = false;
    if (accepts(entry, misplaced)) {
      if (membership.isBusy(chunk)) {
        return true;
      }
      for (Map.Entry<ServerId, ReplicaReport> one : reports.entrySet()) {
        if (mayBeIntact(entry, one.getKey(), one.getValue()) && mayHold(entry, one.getKey())) {
          ReplicaVerifier.Result result =
              verifier.verify(
                  one.getKey(),
                  chunk,
                  one.getValue().replica(),
                  one.getValue().lengthBytes(),
                  lacksReplicas(entry));
          if (result == ReplicaVerifier.Result.PENDING) {
            return true;
          }
          if (result == ReplicaVerifier.Result.INTACT
              && ReplicaFacts.isWhole(entry, one.getValue())) {
            readmit(entry, one.getKey(), one.getValue());
            return true;
          }
          // The failure may be transient, and this may be the last whole replica.
          retry = !replicaFacts.isHeldWhole(entry);
        }
      }
    }
    if (!retry) {
      forget(chunk);
    }
    return false;
  }

  /**
   * Whether only a former replica can make the chunk whole again. It is then considered at every
   * check, whenever it has returned.
   */
  private boolean isLastResort(ChunkEntry entry, Map<ServerId, ReplicaReport> reports) {
    return reports.entrySet().stream()
            .anyMatch(one -> isIntact(entry, one.getKey(), one.getValue()))
        && health.needsAllReplaced(entry)
        && replicaFacts.spareMembers(entry.handle()) < 0;
  }

  private boolean lacksReplicas(ChunkEntry entry) {
    return health.lastingMembers(entry) < health.goal(entry);
  }

  /** A replica that would be removed again as excess is not worth reading. */
  private boolean accepts(ChunkEntry entry, boolean misplaced) {
    return entry.seal().isPresent()
        && entry.pending().isEmpty()
        && !metadata.isDeleted(entry)
        && ((health.goal(entry) > 1 && (misplaced || lacksReplicas(entry)))
            || replicaFacts.reliesOnDegradedStripe(entry.handle())
            || !replicaFacts.isHeldWhole(entry))
        && restored.reconcile(entry);
  }

  private boolean isIntact(ChunkEntry entry, ServerId server, ReplicaReport report) {
    return ReplicaFacts.isWhole(entry, report) && mayBeIntact(entry, server, report);
  }

  /**
   * A restarted server reports a replica without its seal if the seal's checksum was not stored.
   * The verification has it compute that checksum and report the seal.
   */
  private boolean mayBeIntact(ChunkEntry entry, ServerId server, ReplicaReport report) {
    return replicaFacts.isOutside(entry, server, report)
        && report.state() == ReplicaState.SEALED
        && (report.seal().isEmpty() || ReplicaFacts.isWhole(entry, report))
        && report.accepted() == entry.active().version()
        && report.committedSerial() >= entry.committedSerial()
        && report.lengthBytes() == entry.seal().orElseThrow().lengthBytes();
  }

  private boolean mayHold(ChunkEntry entry, ServerId server) {
    return (hasNewSession(server)
            || (anySession.contains(entry.handle()) && health.lastingMembers(entry) < 2))
        && mayHoldInAnySession(entry, server);
  }

  private boolean mayHoldInAnySession(ChunkEntry entry, ServerId server) {
    return servers.session(server).isPresent()
        && !deleter.wasOrdered(server, entry.handle())
        && servers.status(server).mayReadmitReplica(() -> !replicaFacts.isHeldWhole(entry))
        && (entry.active().memberAt(server).isEmpty() || mayReplaceMember(entry))
        && entry.learnerAt(server).isEmpty()
        && metadata.read(view -> view.stripes().mayReadmit(entry, server));
  }

  /**
   * When a disk returns, its server may keep a former replica instead of the member. That member is
   * gone, but cannot be removed if it is the last one.
   */
  private boolean mayReplaceMember(ChunkEntry entry) {
    return !replicaFacts.isHeldWhole(entry);
  }

  private boolean hasNewSession(ServerId server) {
    return servers.session(server).filter(id -> id.value() > term.startOrdinal()).isPresent();
  }

  private void readmit(ChunkEntry entry, ServerId server, ReplicaReport report) {
    ChunkHandle chunk = entry.handle();
    Participant replica =
        new Participant(
            new Member(server, report.disk(), report.replica()),
            servers.incarnation(server).orElseThrow());
    deleter.setSuspended(chunk, true);
    membership.readmit(
        new Operation.ReadmitReplica(term.number(), chunk, entry.active().version(), replica),
        () -> deleter.setSuspended(chunk, false));
  }
}
