package io.leasefs.console;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.space.SpaceReport;
import io.leasefs.client.space.SpaceSurvey;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.table.DiagnosticsRpcs;
import io.leasefs.server.admin.AdminRequest;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Makes the report on the use of the disks, as the caller. A request works for a few seconds, and
 * returns a cursor if the report is not finished by then.
 */
record SpacePage(Leader leader, PausedSurveys paused, LongSupplier nanos) {
  private static final int MAX_SECONDS = 5;
  private static final int MAX_ROWS = 100;

  /** {@code partial} is set if only the largest directories or owners are listed. */
  record View(SpaceReport report, boolean partial) {}

  /** {@code next} is the cursor with which the same user can continue, once. */
  record Unfinished(String next) {}

  /**
   * Parameters: the {@code path} of a directory, a {@code cursor}, and the {@code seconds} after
   * which the request asks for no further page.
   */
  Object get(LeaseFs client, AdminRequest request) {
    FilePath path = FilePath.parse(request.required("path"));
    long workNanos = TimeUnit.SECONDS.toNanos(request.number("seconds", MAX_SECONDS, MAX_SECONDS));
    long start = nanos.getAsLong();
    SpaceSurvey survey =
        request
            .parameter("cursor")
            .map(cursor -> paused.take(request.caller(), cursor))
            .orElseGet(() -> survey(path));
    do {
      Optional<SpaceReport> report = survey.step(client);
      if (report.isPresent()) {
        return view(report.get());
      }
    } while (nanos.getAsLong() - start < workNanos);
    return new Unfinished(paused.put(request.caller(), survey));
  }

  private SpaceSurvey survey(FilePath path) {
    String cluster = Leader.await(leader.admin().status()).clusterId();
    return new SpaceSurvey(
        path, node -> new DiagnosticsRpcs(leader.chunkServer(node, cluster).calls()));
  }

  private static View view(SpaceReport all) {
    return new View(
        new SpaceReport(
            all.path(),
            all.total(),
            all.directories().stream().limit(MAX_ROWS).toList(),
            all.owners().stream().limit(MAX_ROWS).toList(),
            all.disks(),
            all.warnings()),
        Math.max(all.directories().size(), all.owners().size()) > MAX_ROWS);
  }
}
