package io.leasefs.cli.admin;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.ClusterHealth;
import io.leasefs.common.api.Problem;
import io.leasefs.common.api.SnapshotApi.ScheduleStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Puts paths into the warnings about schedules. The master names a directory only by its id,
 * because every user may read the status. This looks up the ones that the caller may list.
 */
final class SchedulePaths {
  private SchedulePaths() {}

  static ClusterHealth addTo(ClusterHealth health, LeaseFs client) {
    List<Problem> problems = new ArrayList<>(health.problems());
    try {
      problems.replaceAll(
          one -> scheduleOf(one, client).map(found -> withPaths(one, found)).orElse(one));
    } catch (LeaseFsException e) {
      // The status must be shown even if lookups fail. The other warnings keep their ids.
    }
    return new ClusterHealth(health.state(), problems, health.electionsLastHour());
  }

  private static Optional<ScheduleStatus> scheduleOf(Problem problem, LeaseFs client) {
    if (problem.kind() != Problem.Kind.SNAPSHOTS_FAILING || problem.subject().isEmpty()) {
      return Optional.empty();
    }
    String byId = FilePath.ofId(new FileId(Long.parseLong(problem.subject()))).text();
    return Tolerated.get(
            () -> client.snapshots().schedule(byId), ErrorCode.PERMISSION, ErrorCode.NOT_FOUND)
        .flatMap(found -> found);
  }

  private static Problem withPaths(Problem problem, ScheduleStatus schedule) {
    String former = schedule.formerPath().map(path -> " (formerly " + path + ")").orElse("");
    String cause =
        problem.cause().replace("directory " + problem.subject(), schedule.directory() + former);
    return new Problem(problem.kind(), problem.subject(), cause, problem.command());
  }
}
