package io.leasefs.cli.admin;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.ClusterHealth;
import io.leasefs.common.api.Problem;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.LeaseFsException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Puts paths into the warnings about failing schedules. The master names a directory only by its
 * id, because every user may read the status. This looks up the ones that the caller may list.
 */
final class SchedulePaths {
  private SchedulePaths() {}

  static ClusterHealth addTo(ClusterHealth health, LeaseFs client) {
    if (health.problems().stream().noneMatch(SchedulePaths::isFailingSchedule)) {
      return health;
    }
    Map<String, String> paths = pathsById(client);
    List<Problem> problems = health.problems().stream().map(one -> withPath(one, paths)).toList();
    return new ClusterHealth(health.state(), problems, health.electionsLastHour());
  }

  private static boolean isFailingSchedule(Problem problem) {
    return problem.kind() == Problem.Kind.SNAPSHOTS_FAILING;
  }

  private static Problem withPath(Problem problem, Map<String, String> paths) {
    String path = paths.get(problem.subject());
    if (path == null || !isFailingSchedule(problem)) {
      return problem;
    }
    String cause = problem.cause().replace("directory " + problem.subject(), path);
    return new Problem(problem.kind(), problem.subject(), cause, problem.command());
  }

  private static Map<String, String> pathsById(LeaseFs client) {
    Map<String, String> paths = new HashMap<>();
    try {
      for (SnapshotApi.ScheduleStatus schedule : client.snapshots().schedules("/")) {
        String path = schedule.directory().text();
        client.find(path).ifPresent(directory -> paths.put(directory.id().toString(), path));
      }
    } catch (LeaseFsException e) {
      // The status must be shown even if lookups fail. The other warnings keep their ids.
    }
    return paths;
  }
}
