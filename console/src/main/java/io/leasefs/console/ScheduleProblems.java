package io.leasefs.console;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.ClusterHealth;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.Problem;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Puts paths into the warnings about schedules. The master names a directory only by its id,
 * because every user may read the status.
 */
final class ScheduleProblems {
  /** The overview shows fewer than this of each kind. */
  private static final int MAX_LOOKUPS = 20;

  private static final long LOOKUP_MILLIS = 500;

  private ScheduleProblems() {}

  /** For an administrator, who may list every directory. */
  static ClusterHealth withPaths(ClusterHealth health, MasterApi files) {
    List<Problem> problems = new ArrayList<>();
    int lookups = 0;
    for (Problem problem : health.problems()) {
      Optional<FileStatus> directory =
          namesDirectory(problem) && lookups++ < MAX_LOOKUPS
              ? find(files, byId(problem))
              : Optional.empty();
      problems.add(directory.map(found -> withPath(problem, found.path())).orElse(problem));
    }
    return new ClusterHealth(health.state(), problems, health.electionsLastHour());
  }

  /** The warnings about the directories at and below a path that the user may list. */
  static List<String> within(LeaseFs user, FilePath top) {
    List<String> causes = new ArrayList<>();
    for (Problem problem : LeaseFs.join(user.admin().status()).leaderProblems()) {
      if (namesDirectory(problem)) {
        Leader.visible(() -> listable(user, byId(problem)))
            .filter(path -> path.isWithin(top))
            .ifPresent(path -> causes.add(withPath(problem, path).cause()));
      }
    }
    return causes;
  }

  /** The overview must be shown even if a lookup fails or waits for a mount. */
  private static Optional<FileStatus> find(MasterApi files, FilePath path) {
    return Leader.await(
        files
            .stat(path)
            .thenApply(Optional::of)
            .exceptionally(_ -> Optional.empty())
            .completeOnTimeout(Optional.empty(), LOOKUP_MILLIS, TimeUnit.MILLISECONDS));
  }

  private static FilePath listable(LeaseFs user, FilePath byId) {
    user.checkAccess(byId.text(), FileMode.READ | FileMode.EXECUTE);
    return user.stat(byId.text()).path();
  }

  private static boolean namesDirectory(Problem problem) {
    return problem.subject().matches("[0-9]{1,18}")
        && problem.cause().contains("directory " + problem.subject());
  }

  private static FilePath byId(Problem problem) {
    return FilePath.ofId(new FileId(Long.parseLong(problem.subject())));
  }

  private static Problem withPath(Problem problem, FilePath path) {
    String cause = problem.cause().replace("directory " + problem.subject(), path.text());
    return new Problem(problem.kind(), problem.subject(), cause, problem.command());
  }
}
