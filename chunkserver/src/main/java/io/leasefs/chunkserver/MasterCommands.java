package io.leasefs.chunkserver;

import io.leasefs.chunkserver.copy.ChunkCopier;
import io.leasefs.chunkserver.lease.LeaseValidity;
import io.leasefs.chunkserver.pipeline.Peers;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.chunkserver.session.SessionListener;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes lease grants and master commands to the replicas that they name. If this server has no
 * such replica, it releases the lease or answers the seal command itself. Called on the session's
 * executor; the work runs on the chunks' executors.
 */
final class MasterCommands implements SessionListener {
  private static final Logger logger = LoggerFactory.getLogger(MasterCommands.class);

  private final ReplicaTable table;
  private final Consumer<HeartbeatUpdate> updates;
  private final Peers peers;
  private final ChunkCopier copier;
  private final BiConsumer<Heartbeat.RepairCommand, ReplicaLoop> repairer;
  private final Function<ChunkHandle, CompletableFuture<ChunkApi.ReplicaStatus>> verifier;
  private final Set<Heartbeat.VerifyCommand> verifying = ConcurrentHashMap.newKeySet();
  private final EndedSessionNotifier endedSessions;
  private final BiConsumer<SessionId, LeaseTerms> whenJoined;
  private final Consumer<LeaseFsException> whenRefused;
  private final Consumer<Boolean> whenStopped;

  private volatile long sessionNumber;

  /**
   * Creates the dispatcher.
   *
   * @param repairer repairs a replica's corrupt blocks; runs on the chunk's executor
   * @param forgetNanos how long the results of an ended client session are kept
   */
  MasterCommands(
      ReplicaTable table,
      Consumer<HeartbeatUpdate> updates,
      Peers peers,
      ChunkCopier copier,
      BiConsumer<Heartbeat.RepairCommand, ReplicaLoop> repairer,
      Function<ChunkHandle, CompletableFuture<ChunkApi.ReplicaStatus>> verifier,
      Scheduler scheduler,
      long forgetNanos,
      BiConsumer<SessionId, LeaseTerms> whenJoined,
      Consumer<LeaseFsException> whenRefused,
      Consumer<Boolean> whenStopped) {
    this.table = table;
    this.updates = updates;
    this.peers = peers;
    this.copier = copier;
    this.repairer = repairer;
    this.verifier = verifier;
    this.endedSessions =
        new EndedSessionNotifier(
            scheduler, forgetNanos, (chunk, event) -> withReplica(chunk, loop -> loop.step(event)));
    this.whenJoined = whenJoined;
    this.whenRefused = whenRefused;
    this.whenStopped = whenStopped;
  }

  @Override
  public void joined(String clusterId, SessionId sessionId, LeaseTerms terms) {
    sessionNumber = sessionId.value();
    whenJoined.accept(sessionId, terms);
  }

  @Override
  public void granted(LeaseGrant grant, LeaseValidity lease) {
    peers.learn(grant.peers());
    List<ReplicaEvent> ended = endedSessions.leaseGranted(grant);
    table
        .stripe(grant.handle())
        .execute(() -> {
          ReplicaLoop loop = table.forGrant(grant);
          if (loop != null) {
            ended.forEach(loop::step);
            loop.step(new ReplicaEvent.Granted(grant, lease));
          } else {
            logger.warn(
                "lease released because this server has no replica chunk={} version={}",
                grant.handle(),
                grant.version());
            updates.accept(new HeartbeatUpdate.Released(nameOf(grant)));
          }
        });
  }

  private static Heartbeat.LeaseName nameOf(LeaseGrant grant) {
    return new Heartbeat.LeaseName(grant.handle(), grant.version());
  }

  @Override
  public void over(Heartbeat.LeaseName lease) {
    endedSessions.leaseEnded(lease);
    withReplica(lease.chunk(), loop -> loop.step(new ReplicaEvent.LeaseOver(lease.version())));
  }

  /** Runs the task on the chunk's executor if this server has a replica of the chunk. */
  private void withReplica(ChunkHandle chunk, Consumer<ReplicaLoop> task) {
    table
        .stripe(chunk)
        .execute(() -> {
          ReplicaLoop loop = table.find(chunk);
          if (loop != null) {
            task.accept(loop);
          }
        });
  }

  @Override
  public void sessionsDead(long watermark, List<SessionId> live) {
    endedSessions.sessionsEnded(watermark, live);
  }

  @Override
  public void obey(Heartbeat.Command command) {
    switch (command) {
      case Heartbeat.SealCommand seal -> seal(seal);
      case Heartbeat.RecoverCommand recover -> recover(recover);
      case Heartbeat.CopyCommand copy -> copy(copy);
      case Heartbeat.RepairCommand repair ->
          withReplica(repair.chunk(), loop -> repairer.accept(repair, loop));
      case Heartbeat.VerifyCommand verify -> verify(verify);
      case Heartbeat.DeleteCommand delete -> delete(delete);
      case Heartbeat.CloseCommand close -> toCore(close);
      case Heartbeat.SettledCommand settled -> toCore(settled);
    }
  }

  private void toCore(Heartbeat.Command command) {
    withReplica(command.chunk(), loop -> loop.step(new ReplicaEvent.Commanded(command)));
  }

  private void seal(Heartbeat.SealCommand seal) {
    table
        .stripe(seal.chunk())
        .execute(() -> {
          ReplicaLoop loop = table.forSeal(seal);
          if (loop != null) {
            loop.step(new ReplicaEvent.Commanded(seal));
          } else {
            updates.accept(new HeartbeatUpdate.Sealed(Heartbeat.SealAnswer.unknownChunk(seal)));
          }
        });
  }

  private void recover(Heartbeat.RecoverCommand recover) {
    Map<ServerId, ServerAddress> listening = new TreeMap<>();
    recover.targets().forEach(t -> listening.put(t.member().server(), t.address()));
    peers.learn(listening);
    toCore(recover);
  }

  private void copy(Heartbeat.CopyCommand copy) {
    peers.learn(Map.of(copy.source().server(), copy.sourceAddress()));
    copier.copy(copy);
  }

  /** The master repeats the command until it has the answer. */
  private void verify(Heartbeat.VerifyCommand command) {
    if (!verifying.add(command)) {
      return;
    }
    var _ =
        verifier
            .apply(command.chunk())
            .whenComplete((status, failure) -> {
              boolean intact =
                  failure == null
                      && status.badBlocks().isEmpty()
                      && status.report().replica().equals(command.replica());
              verifying.remove(command);
              updates.accept(
                  new HeartbeatUpdate.Verified(
                      new Heartbeat.VerifyAnswer(command.chunk(), command.replica(), intact)));
            });
  }

  /** A deletion ends with its session, because the replica may be readmitted in the next one. */
  private void delete(Heartbeat.DeleteCommand command) {
    long orderedIn = sessionNumber;
    table
        .stripe(command.chunk())
        .execute(() -> {
          if (orderedIn == sessionNumber) {
            table.delete(command);
          }
        });
  }

  @Override
  public void refused(LeaseFsException cause) {
    whenRefused.accept(cause);
  }

  @Override
  public void stopped(boolean released) {
    whenStopped.accept(released);
  }
}
