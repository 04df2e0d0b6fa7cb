package io.leasefs.master.snapshot;

import io.leasefs.common.api.Problem;
import io.leasefs.common.model.FileId;
import io.leasefs.master.term.StateReads;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the schedules that a mirror has put aside, and the locked ones that a rename has moved away
 * from the path that they protected. The rename of any ancestor can do that, so it checks a few
 * schedules per tick. Control loop only.
 */
final class MovedSchedules {
  private static final int CHECKS_PER_TICK = 64;

  private final Set<FileId> moved = new LinkedHashSet<>();
  private final StateReads metadata;
  private long cursor;

  MovedSchedules(StateReads metadata) {
    this.metadata = metadata;
  }

  void tick() {
    List<FileId> next =
        metadata.read(
            view -> view.snapshots().scheduleReads().directoriesAfter(cursor, CHECKS_PER_TICK));
    cursor = next.size() < CHECKS_PER_TICK ? 0 : next.getLast().value();
    next.stream().filter(this::hasMoved).forEach(moved::add);
  }

  /**
   * Returns up to {@code limit} warnings. They have the kind of a failing schedule, because older
   * clients call a cluster degraded if it has a kind that they do not know.
   */
  List<Problem> problems(int limit) {
    List<Problem> problems = new ArrayList<>();
    for (var all = moved.iterator(); all.hasNext() && problems.size() < limit; ) {
      FileId directory = all.next();
      if (hasMoved(directory)) {
        problems.add(
            new Problem(
                Problem.Kind.SNAPSHOTS_FAILING,
                directory.toString(),
                cause(directory),
                "leasefs snapshot schedules /"));
      } else {
        all.remove();
      }
    }
    return problems;
  }

  private boolean hasMoved(FileId directory) {
    return isPutAside(directory)
        || metadata.read(view -> view.snapshots().scheduleReads().hasMoved(directory));
  }

  private boolean isPutAside(FileId directory) {
    return metadata.read(view -> view.snapshots().scheduleReads().isPutAside(directory));
  }

  private String cause(FileId directory) {
    return isPutAside(directory)
        ? "a mirror has put aside directory %s, which is gone at the source; its schedule keeps its snapshots, but takes no more"
            .formatted(directory)
        : "a rename has moved the locked schedule of directory %s, and left its former path unprotected"
            .formatted(directory);
  }
}
