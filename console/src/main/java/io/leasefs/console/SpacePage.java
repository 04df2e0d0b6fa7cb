package io.leasefs.console;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.space.SpaceReport;
import io.leasefs.client.space.SpaceSurvey;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.table.DiagnosticsRpcs;
import io.leasefs.server.admin.AdminRequest;
import java.util.function.LongSupplier;

/** Makes the report on the use of the disks, as the caller. */
record SpacePage(Leader leader, LongSupplier wallMillis) {
  /** The page waits a little longer than this. */
  private static final long TIMEOUT_MILLIS = 30_000;

  private static final int MAX_ROWS = 100;

  /** {@code partial} is set if only the largest directories or owners are listed. */
  record View(SpaceReport report, boolean partial) {}

  /** Parameter: the {@code path} of a directory. */
  View get(LeaseFs client, AdminRequest request) {
    FilePath path = FilePath.parse(request.required("path"));
    String cluster = Leader.await(leader.admin().status()).clusterId();
    long deadline = wallMillis.getAsLong() + TIMEOUT_MILLIS;
    SpaceReport all =
        new SpaceSurvey(
                client,
                node -> new DiagnosticsRpcs(leader.chunkServer(node, cluster).calls()),
                () -> checkDeadline(deadline))
            .run(path);
    return new View(
        new SpaceReport(
            path,
            all.total(),
            all.directories().stream().limit(MAX_ROWS).toList(),
            all.owners().stream().limit(MAX_ROWS).toList(),
            all.disks(),
            all.warnings()),
        Math.max(all.directories().size(), all.owners().size()) > MAX_ROWS);
  }

  private void checkDeadline(long deadline) {
    if (wallMillis.getAsLong() > deadline) {
      throw new LeaseFsException(
          ErrorCode.TIMED_OUT,
          "the cluster has too many chunks for this page",
          "run 'leasefs df --report'");
    }
  }
}
