package io.leasefs.master.replication;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.gc.OrphanCollector;
import io.leasefs.master.gc.ReplicaDeleter;
import io.leasefs.master.gc.ReplicaVerifier;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.Map;

/** The steps of a {@link ChunkCheck} that act on a chunk which is not healthy. */
public final class ChunkRepair {
  private final StateReads metadata;
  private final ReplicaHealth health;
  private final BlockRepair blockRepair;
  private final Misplacement misplacement;
  private final Readmission readmission;
  private final LearnerTracker learners;
  private final RepairScheduler scheduler;
  private final OrphanCollector orphans;
  private final ReplicaVerifier verifier;
  private final ReplicaDeleter deleter;

  public ChunkRepair(
      TermContext context,
      ReplicaHealth health,
      BlockRepair blockRepair,
      Misplacement misplacement,
      Readmission readmission,
      LearnerTracker learners,
      RepairScheduler scheduler,
      OrphanCollector orphans,
      ReplicaVerifier verifier,
      ReplicaDeleter deleter) {
    this.metadata = context.metadata();
    this.health = health;
    this.blockRepair = blockRepair;
    this.misplacement = misplacement;
    this.readmission = readmission;
    this.learners = learners;
    this.scheduler = scheduler;
    this.orphans = orphans;
    this.verifier = verifier;
    this.deleter = deleter;
  }

  /**
   * @param periodic whether the tick has queued the chunk, and not an event
   */
  void run(ChunkEntry entry, Map<ServerId, ReplicaReport> reports, boolean periodic, long now) {
    // Repairing an open chunk stalls its writers, so it is paced by the tick and not by events.
    boolean due = entry.isSealed() || periodic;
    learners.check(entry, due, now);
    // A returning replica may make both a copy and a deletion unnecessary.
    if (readmission.check(entry, reports, misplacement.rackToLeave(entry).isPresent()) || !due) {
      return;
    }
    if (!metadata.isDeleted(entry)) {
      health.remindLagging(entry, now);
      blockRepair.check(entry, now);
    }
    scheduler.check(entry, now);
    orphans.collect(entry, reports);
  }

  void replicaChanged(ServerId server, ChunkHandle chunk) {
    deleter.replicaChanged(server, chunk);
    readmission.replicaChanged(server, chunk);
  }

  /** Withdraws the commands that were not answered in time. */
  void expire(long now) {
    deleter.expire(now);
    verifier.expire(now);
  }

  /** Queues the chunks for whose commands there is room now. */
  void refill() {
    deleter.refill();
    verifier.refill();
  }

  boolean isCharged(ChunkHandle chunk) {
    return scheduler.isCharged(chunk);
  }

  void becameHealthy(ChunkHandle chunk) {
    readmission.forget(chunk);
  }

  void forget(ChunkHandle chunk) {
    readmission.forget(chunk);
    health.forget(chunk);
    blockRepair.forget(chunk);
    learners.forget(chunk);
    scheduler.forget(chunk);
  }
}
