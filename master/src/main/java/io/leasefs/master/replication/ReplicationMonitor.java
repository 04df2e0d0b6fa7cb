package io.leasefs.master.replication;

import com.google.common.base.Suppliers;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.Slice;
import io.leasefs.master.term.SlicedJob;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link ChunkCheck} for each chunk whose log record, replicas or servers have changed. The
 * work is done in short slices behind heartbeats. Control loop only.
 */
public final class ReplicationMonitor {
  /** Sees every check. The entry is null if the chunk is not in the log. */
  public interface CheckListener {
    void checked(
        ChunkHandle chunk, @Nullable ChunkEntry entry, Map<ServerId, ReplicaReport> reports);
  }

  private static final int SLICE = 250;

  /** A status request first catches up on this many slices. */
  private static final int REFRESH_SLICES = 8;

  /** Events are collected for this long, so that one check serves several. */
  private static final long BATCH_NANOS = 5_000_000;

  private int routineChanges;
  private final Clock clock;
  private final StateReads metadata;
  private final SlicedJob checks;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final CheckQueue queue;
  private final ServerWatcher watcher;
  private final ReplicaHealth health;
  private final MembershipLog membership;
  private final Misplacement misplacement;
  private final RepairScheduler scheduler;
  private final ChunkRepair repair;
  private final ChunkCheck check;

  public ReplicationMonitor(
      TermContext context,
      ChunkUpdates chunkUpdates,
      CheckQueue queue,
      ServerWatcher watcher,
      ReplicaHealth health,
      MembershipLog membership,
      Misplacement misplacement,
      RepairScheduler scheduler,
      ChunkRepair repair,
      ChunkCheck check) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.checks = new SlicedJob(context.tasks(), this::work);
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.queue = queue;
    this.watcher = watcher;
    this.health = health;
    this.membership = membership;
    this.misplacement = misplacement;
    this.scheduler = scheduler;
    this.repair = repair;
    this.check = check;
    chunkUpdates.listen(this::changed);
    replicas.listen((server, chunk) -> {
      repair.replicaChanged(server, chunk);
      queue.replicaChanged(chunk);
      schedule();
    });
  }

  public void setListener(CheckListener listener) {
    check.setListener(listener);
  }

  /** Called once a second. */
  public void tick(long now) {
    updateServers(now);
    repair.expire(now);
    queue.tick(now);

    schedule();
  }

  /** Checks every chunk again, after changes that raised no event. */
  public void recheckAll() {
    queue.addAll();
    queue.addWatched();
    // A chunk that has left the log can be found only through its replicas.
    servers.all().forEach(server -> queue.addAllAt(server.id()));
  }

  /** Catches up on a bounded number of checks; returns whether the counts are now complete. */
  public boolean refresh() {
    long now = clock.nanos();
    // In this order, the chunks of a server whose session expires meanwhile are no longer held.
    boolean reportsIn = watcher.reportsIn();
    updateServers(now);
    check.resumeWaiting();
    for (int i = 0; i < REFRESH_SLICES && queue.hasWork(); i++) {
      checkSlice(now);
    }
    countSomeHeld(now);
    schedule();
    return reportsIn && queue.isEmpty();
  }

  /** Like {@link #refresh}, but also requires that no check waits for room in the log. */
  public boolean hasCheckedAll() {
    return refresh() && !check.hasDeferred();
  }

  public HealthCounts counts() {
    return check.counts();
  }

  public ReplicaCount count(ChunkEntry entry) {
    return health.count(entry, replicas.of(entry.handle()), clock.nanos());
  }

  /** All chunks not known to be healthy; empty if that is not known yet, or they are very many. */
  public Optional<ChunkSet> suspects() {
    return queue.suspects();
  }

  /** Catches up on a bounded number of the checks that would notice a move into the trash. */
  public void refreshSuspects() {
    queue.addWatched();
    refresh();
  }

  /** A copy of the set of unhealthy chunks whose file was in the trash at their last check. */
  public ChunkSet suspectsInTrash() {
    return check.suspectsInTrash();
  }

  /** A silent server soon either answers or loses its session. */
  public boolean repairComesFirst() {
    return scheduler.hasBacklog() || !watcher.reportsIn() || servers.any(ServerStatus::isFailing);
  }

  /** Gives up a dead server's blocks that are lost elsewhere, if only they prevent its removal. */
  public void prepareRemoval(ServerId server) {
    scheduler.giveUp(server, clock.nanos());
  }

  private void updateServers(long now) {
    watcher.update(now);
    if (misplacement.updateTopology()) {
      queue.addAll();
    }
  }

  /** Routine changes wait for the next tick or event, unless they fill a slice. */
  private void changed(ChunkHandle chunk, boolean urgent) {
    queue.add(chunk);
    if (urgent || ++routineChanges >= SLICE) {
      schedule();
    }
  }

  /** Runs the checks that are due, soon. */
  public void schedule() {
    routineChanges = 0;
    checks.runAfter(BATCH_NANOS);
  }

  private void work(SlicedJob job) {
    if (!membership.isFull() && runSlice(clock.nanos())) {
      job.continueLater();
    }
  }

  /** Returns whether there is more to do at once. */
  private boolean runSlice(long now) {
    check.resumeWaiting();
    checkSlice(now);
    repair.refill();
    // A copy costs as much as dozens of checks, and an unchecked chunk may need one more urgently.
    int maxOrdinary = queue.isFarBehind() ? 1 : Integer.MAX_VALUE;
    return scheduler.dispatch(now, maxOrdinary) || queue.hasWork();
  }

  private void checkSlice(long now) {
    queue.refill();
    Supplier<Boolean> reportsIn = Suppliers.memoize(watcher::reportsIn);
    for (Slice slice = new Slice(clock, SLICE); slice.take(); ) {
      ChunkHandle chunk = queue.poll();
      if (chunk == null) {
        return;
      }
      if (!queue.isHeld(chunk)) {
        check.run(chunk, reportsIn, now);
      }
    }
  }

  /** These counts have to be repeated when the reports are in, so few are made. */
  private void countSomeHeld(long now) {
    Slice slice = new Slice(clock, 2 * SLICE);
    for (ChunkHandle chunk : queue.someHeld(2 * SLICE)) {
      if (slice.take()) {
        check.assess(chunk, metadata.chunk(chunk), replicas.of(chunk), now);
      }
    }
  }
}
