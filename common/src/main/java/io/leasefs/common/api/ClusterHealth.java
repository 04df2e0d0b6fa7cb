package io.leasefs.common.api;

import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.api.Problem.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * All problems of a cluster, the most serious first, as the command line, the console and the
 * metrics show them. It is computed by the caller.
 *
 * @param electionsLastHour the most that any master has seen
 */
public record ClusterHealth(State state, List<Problem> problems, int electionsLastHour) {
  /** Far more than restarts and upgrades cause. */
  private static final int ABNORMAL_ELECTIONS = 60;

  /** The health in one word. */
  public enum State {
    HEALTHY,
    DEGRADED,
    STARTING,
    DAMAGED;

    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Combines the leader's status with the list of masters, which may be empty. */
  public static ClusterHealth of(ClusterStatus status, List<MasterStatus> masters) {
    List<Problem> problems = new ArrayList<>(status.leaderProblems());
    addCounts(problems, status);
    masters.forEach(master -> addMaster(problems, master));
    int elections =
        masters.stream().mapToInt(master -> master.vitals().electionsLastHour()).max().orElse(0);
    if (elections >= ABNORMAL_ELECTIONS) {
      problems.add(
          new Problem(
              Kind.FREQUENT_ELECTIONS,
              "",
              elections + " elections in the last hour; check the masters' disks, CPU and network",
              "leasefs doctor"));
    }
    problems.sort(Comparator.comparing(Problem::kind));
    State state = problems.isEmpty() ? State.HEALTHY : problems.get(0).kind().state();
    return new ClusterHealth(state, List.copyOf(problems), elections);
  }

  private static void addCounts(List<Problem> to, ClusterStatus status) {
    if (!status.reportsIn()) {
      to.add(
          new Problem(
              Kind.REPORTS_MISSING,
              "",
              "the chunkservers are still reporting their replicas",
              "leasefs wait --for healthy"));
    }
    addCount(to, Kind.CHUNKS_UNAVAILABLE, status.unavailable(), "unavailable chunk", "fsck");
    addCount(to, Kind.REPLICAS_CORRUPT, status.damaged(), "corrupt replica", "fsck");
    addCount(to, Kind.UNDER_REPLICATED, status.underReplicated(), "under-replicated chunk", "fsck");
    addCount(
        to, Kind.DISKS_UNRESPONSIVE, status.disks().unresponsive(), "unresponsive disk", "disk ls");
    addCount(to, Kind.DISKS_FAILED, status.disks().failed(), "failed disk", "disk ls");
    addCount(to, Kind.DATA_MISPLACED, status.misplaced().chunks(), "misplaced chunk", "fsck");
    addCount(to, Kind.DATA_MISPLACED, status.misplaced().stripes(), "misplaced stripe", "fsck");
  }

  private static void addCount(
      List<Problem> to, Kind kind, long count, String noun, String subcommand) {
    if (count > 0) {
      to.add(
          new Problem(
              kind, "", count + " " + noun + (count == 1 ? "" : "s"), "leasefs " + subcommand));
    }
  }

  private static void addMaster(List<Problem> to, MasterStatus master) {
    String name = master.id().name();
    if (master.state() == MasterState.UNREACHABLE) {
      to.add(
          new Problem(
              Kind.MASTER_DOWN,
              name,
              name + " does not answer; start it or replace it",
              "leasefs masters ls"));
      return;
    }
    if (master.stuck()) {
      to.add(
          new Problem(
              Kind.MASTER_STUCK,
              name,
              name + " does not apply the leader's changes; check its disk",
              "leasefs masters ls"));
    } else if (!master.isUp()) {
      to.add(new Problem(Kind.MASTER_DOWN, name, name + " has no vote yet", "leasefs masters ls"));
    }
    if (master.vitals().isDiskAlmostFull()) {
      to.add(
          new Problem(
              Kind.MASTER_DISK_FULL,
              name,
              "%s has only %s MiB free for its log, and stops at a full disk; free some space"
                  .formatted(name, master.vitals().freeBytes() >> 20),
              "leasefs doctor"));
    }
    if (master.vitals().eventsFailing()) {
      to.add(
          new Problem(
              Kind.EVENTS_FAILING,
              name,
              name + " cannot write events.jsonl in its data directory; its log says why",
              ""));
    }
    if (!master.backups().failure().isEmpty()) {
      to.add(
          new Problem(
              Kind.BACKUPS_FAILING,
              name,
              name + " cannot take scheduled backups: " + master.backups().failure(),
              ""));
    }
  }
}
