package io.leasefs.chunkserver.session;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.PageRequest;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Heartbeat.ReportPage;
import io.leasefs.common.model.ChunkHandle;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports to the master which replicas this server has, like HDFS block reports: changes as they
 * happen, and a page of a full report whenever the master requests one. Both travel in heartbeats,
 * and a page is read when its heartbeat is built, so the master applies them in the order in which
 * they occurred. Nothing is kept per sealed replica.
 */
final class ReplicaReporter {
  /** A longer backlog of changes is dropped in favor of a new full report. */
  static final int MAX_BACKLOG = 32_768;

  private static final int MAX_PAGE = 16_384;

  /** The replica information in one heartbeat. */
  record Batch(List<ReplicaReport> changed, List<ChunkHandle> gone, Optional<ReportPage> page) {}

  private final ReplicaInventory inventory;
  private final LongConsumer ordinalSeen;
  private final Outbox<ChunkHandle> changes = new Outbox<>();
  private final Set<ChunkHandle> open = new HashSet<>();
  private long epoch = 1;
  private @Nullable PageRequest requested;
  private @Nullable PageRequest served;
  private long servedInSequence;

  /**
   * Creates a reporter. {@code ordinalSeen} receives the chunk handles and replica ids found,
   * because each is a position that the masters' log must have reached.
   */
  ReplicaReporter(ReplicaInventory inventory, LongConsumer ordinalSeen) {
    this.inventory = inventory;
    this.ordinalSeen = ordinalSeen;
  }

  void present(ReplicaReport report, HeartbeatUpdate update) {
    observe(report);
    enqueue(report.spec().handle(), update);
  }

  void gone(HeartbeatUpdate.Gone gone) {
    open.remove(gone.chunk());
    enqueue(gone.chunk(), gone);
  }

  private void enqueue(ChunkHandle chunk, HeartbeatUpdate update) {
    changes.add(chunk, update);
    if (changes.size() > MAX_BACKLOG) {
      changes.removeIf(any -> true);
      restart();
    }
  }

  /** Makes the master request a new full report. */
  void restart() {
    epoch++;
  }

  void answered(Heartbeat.Response response) {
    changes.answered(response.answersSequence());
    boolean pageInFlight = response.answersSequence() < servedInSequence;
    requested =
        response.pageRequest().filter(page -> !(pageInFlight && page.equals(served))).orElse(null);
  }

  /** A page request is valid only on the connection that it came on. */
  void connected() {
    requested = null;
  }

  boolean isDue() {
    return requested != null || changes.isDue();
  }

  Batch take(long sequence) {
    List<ReplicaReport> changed = new ArrayList<>();
    List<ChunkHandle> gone = new ArrayList<>();
    for (HeartbeatUpdate update : changes.take(sequence)) {
      switch (update) {
        case HeartbeatUpdate.Created created -> changed.add(created.report());
        case HeartbeatUpdate.Changed change -> changed.add(change.report());
        case HeartbeatUpdate.Gone deleted -> gone.add(deleted.chunk());
        default -> throw new IllegalStateException("not a replica change: " + update);
      }
    }
    if (requested == null) {
      return new Batch(changed, gone, Optional.empty());
    }
    ReportPage page = readPage(requested);
    served = requested;
    servedInSequence = sequence;
    requested = null;
    // Drop older changes in the page's range, so that they cannot arrive after it. If the page is
    // lost, the master requests the range again.
    changes.removeIf(page::covers);
    return new Batch(changed, gone, Optional.of(page));
  }

  private ReportPage readPage(PageRequest request) {
    int limit = Math.clamp(request.limit(), 1, MAX_PAGE);
    List<ReplicaReport> reports = inventory.reports(request.after().value(), limit);
    ChunkHandle through =
        reports.size() < limit ? ReportPage.END : reports.getLast().spec().handle();
    ReportPage page = new ReportPage(request.after(), through, reports);
    open.removeIf(page::covers);
    reports.forEach(this::observe);
    return page;
  }

  private void observe(ReplicaReport report) {
    ChunkHandle chunk = report.spec().handle();
    if (report.state() == ReplicaState.OPEN) {
      open.add(chunk);
    } else {
      open.remove(chunk);
    }
    // The handle of an unreadable replica comes from a file name, so it is no evidence of a log
    // position.
    if (!report.replica().equals(ReplicaReport.UNKNOWN)) {
      ordinalSeen.accept(Math.max(chunk.value(), report.replica().value()));
    }
  }

  long epoch() {
    return epoch;
  }

  int openReplicas() {
    return open.size();
  }
}
