package io.leasefs.master.replication;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.gc.OrphanCollector;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.replication.CheckQueue.Watch;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.inode.FileEntry.Place;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One check of one chunk. A chunk that is not healthy, and need not wait for reports or for the
 * log, goes on to {@link ChunkRepair}.
 *
 * <p>For example, a server that held one of three replicas has died. The first checks stop at
 * {@link #assess} or plan nothing, while the server may still return. Once it counts as lost,
 * {@link RepairScheduler#check} queues a copy. The copy's log entry causes the next check, in which
 * {@link LearnerTracker#check} sends the command, and the server's report causes another, which
 * promotes the learner. A last one drops the dead member.
 */
public final class ChunkCheck {
  private final HealthCounts counts = new HealthCounts();
  private final ChunkSet suspectsInTrash = new ChunkSet();

  /** Chunks that were counted while the log was busy. */
  private ChunkSet deferred = new ChunkSet();

  /** Chunks that wait until every live server has reported. */
  private ChunkSet awaitingAllReports = new ChunkSet();

  private ReplicationMonitor.CheckListener listener = (_, _, _) -> {};
  private final StateReads metadata;
  private final ReplicaMap replicas;
  private final ReplicaFacts replicaFacts;
  private final CheckQueue queue;
  private final ServerWatcher watcher;
  private final ReplicaHealth health;
  private final MembershipLog membership;
  private final Misplacement misplacement;
  private final OrphanCollector orphans;
  private final ChunkRepair repair;

  public ChunkCheck(
      TermContext context,
      ReplicaFacts replicaFacts,
      CheckQueue queue,
      ServerWatcher watcher,
      ReplicaHealth health,
      MembershipLog membership,
      Misplacement misplacement,
      OrphanCollector orphans,
      ChunkRepair repair) {
    this.metadata = context.metadata();
    this.replicas = context.replicas();
    this.replicaFacts = replicaFacts;
    this.queue = queue;
    this.watcher = watcher;
    this.health = health;
    this.membership = membership;
    this.misplacement = misplacement;
    this.orphans = orphans;
    this.repair = repair;
  }

  /**
   * @param reportsIn whether every live server has sent its full report
   */
  void run(ChunkHandle chunk, Supplier<Boolean> reportsIn, long now) {
    ChunkEntry entry = metadata.chunk(chunk);
    boolean periodic = queue.takePeriodic(chunk);
    // No replica is added or deleted while one of the chunk's servers owes a full report.
    if (entry != null && watcher.holdForReport(entry)) {
      return;
    }
    Map<ServerId, ReplicaReport> reports = replicas.of(chunk);
    if (watcher.holdForReport(chunk, reports.keySet())) {
      return;
    }
    if (!assess(chunk, entry, reports, now)) {
      return; // Nearly every check ends here, because the chunk is healthy.
    }
    if (needsAllReports(entry) && !reportsIn.get()) {
      awaitingAllReports.add(chunk);
    } else if (membership.isFull()) {
      deferred.add(chunk);
    } else if (entry == null) {
      orphans.collect(null, reports);
    } else {
      repair.run(entry, reports, periodic, now);
    }
  }

  /** Updates what is known of the chunk, and returns whether it needs attention. */
  boolean assess(
      ChunkHandle chunk,
      @Nullable ChunkEntry entry,
      Map<ServerId, ReplicaReport> reports,
      long now) {
    listener.checked(chunk, entry, reports);
    boolean misplaced = entry != null && isMisplaced(entry);
    if (entry == null ? reports.isEmpty() : !misplaced && health.isHealthy(entry, reports)) {
      repair.becameHealthy(chunk);
      // A chunk that was healthy may have named a stripe that was not.
      if (queue.unwatch(chunk) || entry == null) {
        orphans.updateQuarantine(chunk, entry, reports);
        forget(chunk);
      }
      return false;
    }
    orphans.updateQuarantine(chunk, entry, reports);
    if (entry == null) {
      queue.watch(chunk, Watch.DEGRADED);
      forget(chunk);
      return true;
    }
    health.observe(entry, reports, now).ifPresent(queue::replicaChanged);
    ReplicaCount count = health.count(entry, reports, now);
    updateCounts(entry, count);
    counts.setMisplaced(chunk, metadata.stripe(chunk), misplaced);
    queue.watch(chunk, watchFor(entry, count, now));
    for (ServerId server : ServerWatcher.loggedServers(entry)) {
      if (!reports.containsKey(server)) {
        queue.dependOn(chunk, server);
      }
    }
    // With so few servers, the goal depends on their number.
    if (misplaced || count.requested() >= watcher.targetCount()) {
      queue.dependOnAll(chunk);
    }
    return true;
  }

  private Watch watchFor(ChunkEntry entry, ReplicaCount count, long now) {
    if (ReplicaHealth.isActive(entry)) {
      return health.isComplete(entry, count, now) && !repair.isCharged(entry.handle())
          ? Watch.OPEN
          : Watch.ACTIVE;
    }
    return count.damaged() > 0 || health.awaitsConfirmation(entry.handle())
        ? Watch.TIMED
        : Watch.DEGRADED;
  }

  private boolean isMisplaced(ChunkEntry entry) {
    return misplacement.rackToLeave(entry).isPresent();
  }

  /**
   * Whether a server that the log does not name may have what the chunk needs: content from after a
   * backup, or the last whole replica.
   */
  private boolean needsAllReports(@Nullable ChunkEntry entry) {
    if (entry == null) {
      return metadata.read(view -> view.restores().hasResumed());
    }
    return metadata.read(view -> view.restores().isRestored(entry))
        || (entry.isSealed()
            && !replicaFacts.isHeldWhole(entry)
            && replicaFacts.spareMembers(entry.handle()) < 0);
  }

  /** The chunks of a permanently deleted file are neither repaired nor counted. */
  private void updateCounts(ChunkEntry entry, ReplicaCount count) {
    Place place = metadata.file(entry).map(FileEntry::place).orElse(Place.DELETING);
    suspectsInTrash.set(entry.handle(), place == Place.TRASH);
    if (place == Place.DELETING) {
      counts.remove(entry.handle());
    } else {
      counts.set(entry.handle(), count);
      counts.updateStripe(entry.handle(), metadata.stripe(entry.handle()));
    }
  }

  void resumeWaiting() {
    if (!deferred.isEmpty() && !membership.isFull()) {
      queue.addWatched(deferred);
      deferred = new ChunkSet();
    }
    if (!awaitingAllReports.isEmpty() && watcher.reportsIn()) {
      queue.addWatched(awaitingAllReports);
      awaitingAllReports = new ChunkSet();
    }
  }

  private void forget(ChunkHandle chunk) {
    counts.remove(chunk);
    counts.updateStripe(chunk, metadata.stripe(chunk));
    counts.setMisplaced(chunk, metadata.stripe(chunk), /* misplaced= */ false);
    suspectsInTrash.remove(chunk);
    repair.forget(chunk);
  }

  void setListener(ReplicationMonitor.CheckListener listener) {
    this.listener = listener;
  }

  boolean hasDeferred() {
    return !deferred.isEmpty();
  }

  HealthCounts counts() {
    return counts;
  }

  ChunkSet suspectsInTrash() {
    return suspectsInTrash.copy();
  }
}
