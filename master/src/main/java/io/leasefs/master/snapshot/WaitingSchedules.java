package io.leasefs.master.snapshot;

import io.leasefs.common.api.Problem;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.reads.ScheduleReads;
import io.leasefs.master.state.snapshot.table.ScheduleTable.Due;
import io.leasefs.master.term.StateReads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Follows the schedules of standbys that wait for the end of a round. If a wait is long, the
 * snapshot of the last complete round gets the locks that the missed snapshots would have had. A
 * new leader starts all waits again. Control loop only.
 */
final class WaitingSchedules {
  /** A wait is long after this time, or after the schedule's shortest interval. */
  private static final Duration LONG_WAIT = Duration.ofMinutes(10);

  /** With the 200 snapshots of a schedule, this leaves room in the directory for the mirror. */
  private static final int MAX_LOCKED_ROUNDS = 48;

  private static final String ROUND_PREFIX = "mirror-";

  /** A lock that the snapshot of a round needs. */
  record Lock(FilePath snapshot, long millis) {}

  /**
   * @param round the snapshot of the last complete round; empty during the first copy
   * @param protectedMillis the wall time of the last snapshot, or of the last lock in its place
   */
  private record Wait(Optional<FilePath> round, long sinceNanos, long protectedMillis) {}

  private final Map<FileId, Wait> waits = new LinkedHashMap<>();
  private final Clock clock;
  private final StateReads metadata;

  WaitingSchedules(Clock clock, StateReads metadata) {
    this.clock = clock;
    this.metadata = metadata;
  }

  /** Notes that a schedule waits, and returns the lock that is due. */
  Optional<Lock> waiting(Due due, long wallMillis) {
    Optional<FilePath> round = metadata.read(view -> lastRound(view, due.directory()));
    Wait wait = waits.get(due.id());
    if (wait == null || !wait.round.equals(round)) {
      waits.put(due.id(), new Wait(round, clock.nanos(), due.lastMillis()));
      return Optional.empty();
    }
    long expiryMillis = due.tiers().expiryMillisAt(wallMillis, wait.protectedMillis);
    return round
        .filter(_ -> expiryMillis > 0 && isLong(wait, due))
        .flatMap(snapshot -> metadata.read(view -> lock(view, due.id(), snapshot, expiryMillis)));
  }

  /** The lock that {@link #waiting} returned at this time has been logged. */
  void locked(FileId directory, long wallMillis) {
    waits.computeIfPresent(
        directory, (_, wait) -> new Wait(wait.round, wait.sinceNanos, wallMillis));
  }

  /** The schedule no longer waits. */
  void forget(FileId directory) {
    waits.remove(directory);
  }

  /** Returns up to {@code limit} warnings. Every user may read them, so they have no paths. */
  List<Problem> problems(int limit) {
    List<Problem> problems = new ArrayList<>();
    for (var all = waits.entrySet().iterator(); all.hasNext() && problems.size() < limit; ) {
      Map.Entry<FileId, Wait> wait = all.next();
      Optional<Due> due = metadata.read(view -> stillWaiting(view, wait.getKey()));
      if (due.isEmpty()) {
        all.remove();
      } else if (isLong(wait.getValue(), due.get())) {
        problems.add(problem(wait.getKey(), wait.getValue()));
      }
    }
    return problems;
  }

  private Optional<Due> stillWaiting(StateView view, FileId directory) {
    return view.snapshots()
        .schedules()
        .due(directory, clock.wallMillis())
        .filter(due -> due.snapshot() && view.mirrors().isMidRound(due.directory()));
  }

  private Problem problem(FileId directory, Wait wait) {
    return new Problem(
        Problem.Kind.SNAPSHOTS_FAILING,
        directory.toString(),
        "the schedule of directory %s waits for its mirror to end a round, and has taken no snapshot for at least %s"
            .formatted(directory, DurationText.printRoundedUp(length(wait))),
        "leasefs mirror status");
  }

  private boolean isLong(Wait wait, Due due) {
    long intervalMillis = due.tiers().tiers().getFirst().intervalMillis();
    return length(wait).toMillis() >= Math.min(intervalMillis, LONG_WAIT.toMillis());
  }

  private Duration length(Wait wait) {
    return Duration.ofNanos(clock.nanos() - wait.sinceNanos);
  }

  private static Optional<FilePath> lastRound(StateView view, FilePath directory) {
    return view.mirrors().all().stream()
        .filter(mirror -> directory.isWithin(mirror.directory()))
        .findAny()
        .flatMap(mirror ->
            mirror
                .lastRound()
                .map(round -> SnapshotApi.path(mirror.directory(), round.snapshot())));
  }

  private static Optional<Lock> lock(
      StateView view, FileId directory, FilePath snapshot, long expiryMillis) {
    ScheduleReads schedules = view.snapshots().scheduleReads();
    long millis = schedules.lockMillisFor(directory, snapshot, expiryMillis);
    return millis > 0 && schedules.otherLocked(snapshot, ROUND_PREFIX) < MAX_LOCKED_ROUNDS
        ? Optional.of(new Lock(snapshot, millis))
        : Optional.empty();
  }
}
