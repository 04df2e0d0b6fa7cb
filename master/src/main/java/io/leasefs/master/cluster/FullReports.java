package io.leasefs.master.cluster;

import io.leasefs.common.api.Heartbeat.PageRequest;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReportPage;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Pulls full replica reports from chunkservers: one page at a time from each, from a few servers at
 * once. A report is needed once per leader term, session and inventory epoch, so a reconnect needs
 * none and an interrupted report resumes where it stopped. Soft state of the control loop.
 */
public final class FullReports {
  static final int MAX_ACTIVE = 4;

  /** Pages grow to this size, which occupies the control loop for a few milliseconds. */
  static final int MAX_PAGE = 4096;

  /** Starting small means that small clusters, simulated ones included, also use several pages. */
  private static final int FIRST_PAGE = 2;

  private static final class Progress {
    final SessionId session;
    final long epoch;
    ChunkHandle cursor = ReportPage.START;
    int limit = FIRST_PAGE;
    boolean requested;
    long requestedNanos;

    Progress(SessionId session, long epoch) {
      this.session = session;
      this.epoch = epoch;
    }
  }

  private final ReplicaMap replicas;
  private final Clock clock;
  private final long timeoutNanos;
  private final Executor background;
  private final Consumer<ServerId> whenRequested;
  private final Map<ServerId, Progress> progress = new HashMap<>();
  private final Map<ServerId, Progress> active = new LinkedHashMap<>();
  private final LinkedHashMap<ServerId, Progress> waiting = new LinkedHashMap<>();

  /**
   * Creates the state of one leader term.
   *
   * @param timeoutNanos a server that takes longer for a page gives its turn to a waiting one
   * @param background requests each page, so that reports take turns with client requests
   * @param whenRequested called when there is a new {@link #request} to send to a server
   */
  public FullReports(
      ReplicaMap replicas,
      Clock clock,
      long timeoutNanos,
      Executor background,
      Consumer<ServerId> whenRequested) {
    this.replicas = replicas;
    this.clock = clock;
    this.timeoutNanos = timeoutNanos;
    this.background = background;
    this.whenRequested = whenRequested;
  }

  /**
   * Handles a heartbeat. If it carries the expected page, replicas missing from the page are
   * removed from the map.
   *
   * @return the replicas on the page, which the caller records like incremental reports
   */
  public List<ReplicaReport> heartbeat(
      ServerId server, SessionId session, long epoch, Optional<ReportPage> page) {
    Progress report = progress.get(server);
    if (report == null || !report.session.equals(session) || report.epoch != epoch) {
      report = new Progress(session, epoch);
      progress.put(server, report);
      active.remove(server);
    }
    List<ReplicaReport> listed = List.of();
    if (page.isPresent() && page.get().after().equals(report.cursor)) {
      listed = apply(server, report, page.get());
      requestLater(server, report);
    }
    if (isComplete(server)) {
      active.remove(server);
      waiting.remove(server);
    } else if (!active.containsKey(server)) {
      waiting.put(server, report);
    }
    admit();
    return listed;
  }

  public boolean isComplete(ServerId server) {
    Progress report = progress.get(server);
    return report != null && report.cursor.equals(ReportPage.END);
  }

  /** The page that the server should send now. */
  public Optional<PageRequest> request(ServerId server) {
    Progress report = active.get(server);
    return report != null && report.requested
        ? Optional.of(new PageRequest(report.cursor, report.limit))
        : Optional.empty();
  }

  private List<ReplicaReport> apply(ServerId server, Progress report, ReportPage page) {
    // After a disk failure one page may imply millions of removals. Apply only its beginning then.
    List<ChunkHandle> known = replicas.at(server, page.after(), 2 * report.limit);
    boolean tooWide = known.size() == 2 * report.limit && page.covers(known.getLast());
    ReportPage part =
        tooWide ? new ReportPage(page.after(), known.getLast(), page.replicas()) : page;
    removeUnlisted(server, known, part);
    report.cursor = part.through();
    report.limit = Math.min(MAX_PAGE, 4 * report.limit);
    List<ReplicaReport> listed = new ArrayList<>(page.replicas());
    listed.removeIf(each -> !part.covers(each.spec().handle()));
    return listed;
  }

  private void removeUnlisted(ServerId server, List<ChunkHandle> known, ReportPage page) {
    if (known.isEmpty()) {
      return;
    }
    long[] listed =
        page.replicas().stream().mapToLong(each -> each.spec().handle().value()).sorted().toArray();
    for (ChunkHandle chunk : known) {
      if (page.covers(chunk) && Arrays.binarySearch(listed, chunk.value()) < 0) {
        replicas.remove(server, chunk);
      }
    }
  }

  private void admit() {
    if (waiting.isEmpty()) {
      return;
    }
    // A server that loses its turn queues again with its next heartbeat.
    long now = clock.nanos();
    active.values().removeIf(each -> each.requested && now - each.requestedNanos > timeoutNanos);
    while (active.size() < MAX_ACTIVE && !waiting.isEmpty()) {
      Map.Entry<ServerId, Progress> next = waiting.pollFirstEntry();
      active.put(next.getKey(), next.getValue());
      requestLater(next.getKey(), next.getValue());
    }
  }

  private void requestLater(ServerId server, Progress report) {
    report.requested = false;
    background.execute(() -> {
      if (active.get(server) == report) {
        report.requested = true;
        report.requestedNanos = clock.nanos();
        whenRequested.accept(server);
      }
    });
  }
}
