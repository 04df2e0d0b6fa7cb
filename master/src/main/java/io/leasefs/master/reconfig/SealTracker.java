package io.leasefs.master.reconfig;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Heartbeat.SettledCommand;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.log.Operation.SealChunk;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.ChunkProposals;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Logs the seals that replicas report, and tells lagging members what is committed. */
public final class SealTracker {
  private static final int SETTLED_SENDS = 3;

  private static final long WRITER_NANOS = 10_000_000;

  /** For each chunk whose seal was just reported, whether its writer still has time to log it. */
  private final Map<ChunkHandle, Boolean> grace = new HashMap<>();

  private final Clock clock;
  private final StateReads metadata;
  private final TermTasks tasks;
  private final ReplicaMap replicas;
  private final Outbox outbox;
  private final ChunkProposals proposals;

  SealTracker(TermContext context, Outbox outbox, ChunkProposals proposals) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.tasks = context.tasks();
    this.replicas = context.replicas();
    this.outbox = outbox;
    this.proposals = proposals;
  }

  /** Handles reports, which may show a committed seal or a member that missed a commit. */
  public void reported(ServerId server, List<ReplicaReport> reports) {
    List<ReplicaReport> unsettled = new ArrayList<>(reports);
    var _ =
        metadata.read(view ->
            unsettled.removeIf(
                report -> endsInCommittedSeal(report) && !view.isUnsealed(report.spec().handle())));
    unsettled.forEach(report -> reported(server, report));
  }

  /** Such a replica has nothing left to commit in its version. */
  private static boolean endsInCommittedSeal(ReplicaReport report) {
    return report.committedSerial() == report.lastSerial()
        && report.seal().isPresent()
        && report.seal().get().serial() == report.lastSerial();
  }

  private void reported(ServerId server, ReplicaReport report) {
    ChunkEntry entry = metadata.chunk(report.spec().handle());
    if (entry == null
        || report.accepted() < entry.active().version()
        || (report.accepted() > entry.active().version() && !entry.isSealed())
        || !entry
            .active()
            .memberAt(server)
            .map(Member::replica)
            .equals(Optional.of(report.replica()))) {
      return;
    }
    boolean good = report.state() == ReplicaState.SEALED || report.state() == ReplicaState.OPEN;

    long committed = commitPoint(entry, report);
    if (good && report.committedSerial() < committed) {
      settle(entry, server, committed);
    }
    // A seal older than the version start belongs to the time before reopening.
    if (entry.seal().isEmpty()
        && report.state() == ReplicaState.SEALED
        && report.seal().isPresent()
        && report.seal().get().serial() > entry.active().firstSerial()
        && report.committedSerial() >= report.seal().get().serial()) {
      if (!awaitsWriter(entry)) {
        logSeal(entry, report.seal().get());
      }
    }
  }

  /**
   * The serial up to which a member must commit. A version that was adopted after a restore may
   * start later than its record says, because reports do not include that serial. Only version
   * starts can follow the seal, and those up to the active version are committed.
   */
  private long commitPoint(ChunkEntry entry, ReplicaReport report) {
    boolean startsAfterRecord =
        report.lastSerial() > entry.committedSerial()
            && report.accepted() == entry.active().version()
            && entry.isSealed()
            && report.seal().equals(entry.seal())
            && isRestored(entry);
    return startsAfterRecord ? report.lastSerial() : entry.committedSerial();
  }

  /**
   * A writer logs its own seal with its next request, which would have to wait for a separate
   * entry.
   */
  private boolean awaitsWriter(ChunkEntry entry) {
    ChunkHandle chunk = entry.handle();
    if (entry.lease().isEmpty()
        || entry.pending().isPresent()
        || outbox.has(chunk, Outbox.Slot.HOLDER)) {
      return false;
    }
    Boolean waits = grace.putIfAbsent(chunk, true);
    if (waits == null) {
      tasks.after(WRITER_NANOS, () -> endGrace(chunk));
    }
    return waits == null || waits;
  }

  private void endGrace(ChunkHandle chunk) {
    grace.put(chunk, false);
    Optional.ofNullable(metadata.chunk(chunk)).ifPresent(this::adoptReportedSeal);
    grace.remove(chunk);
  }

  private boolean isRestored(ChunkEntry entry) {
    return metadata.read(view -> view.restores().isRestored(entry));
  }

  /**
   * Re-examines reports that arrived while another entry was in flight, or before the seal of a
   * restored chunk was logged.
   */
  void adoptReportedSeal(ChunkEntry entry) {
    if ((entry.seal().isEmpty() || isRestored(entry))
        && !proposals.isInFlight(entry.handle())
        && !proposals.isPaused(entry.handle())) {
      replicas.of(entry.handle()).forEach(this::reported);
    }
  }

  private void logSeal(ChunkEntry entry, ChunkSeal seal) {
    int goal = metadata.file(entry).map(FileEntry::replication).orElse(1);
    proposals.propose(
        entry.handle(),
        new SealChunk(
            entry.handle(),
            entry.active().version(),
            seal,
            List.of(),
            0,
            ControlSettings.minReplicas(goal),
            clock.wallMillis()),
        () -> {});
  }

  /** Repeats the commit point to a member that has not confirmed it. */
  public void settleAgain(ChunkEntry entry, ServerId server) {
    settle(entry, server, entry.committedSerial());
  }

  void settle(ChunkEntry entry, ServerId server, long serial) {
    outbox.put(
        server,
        Outbox.Slot.SETTLED,
        new SettledCommand(entry.handle(), entry.active().version(), serial),
        SETTLED_SENDS);
  }
}
