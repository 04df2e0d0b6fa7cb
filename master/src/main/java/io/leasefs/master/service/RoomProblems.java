package io.leasefs.master.service;

import io.leasefs.common.api.Problem;
import io.leasefs.master.state.StateView;

/** Words the problems of a full cluster, each with what would free room in it now. */
final class RoomProblems {
  private RoomProblems() {}

  static Problem disksFull(StateView view) {
    return new Problem(
        Problem.Kind.NO_SPACE,
        "",
        "the disks are too full for a write; " + deletions(view) + ", or add disks",
        "leasefs df --report -h /");
  }

  static Problem heapFull(StateView view, String master) {
    return new Problem(
        Problem.Kind.HEAP_FULL,
        master,
        "the heap of %s is too full for new files; %s, or restart the masters with a larger -Xmx"
            .formatted(master, deletions(view)),
        "leasefs du /");
  }

  /** The master evicts expendable entries by itself, so they are no reason to empty the trash. */
  private static String deletions(StateView view) {
    return (view.trashCount() > view.evictions().count() ? "empty the trash, " : "")
        + (view.oldVersionCount() > 0 ? "delete old versions, " : "")
        + "delete files with --skip-trash and the snapshots that keep them";
  }
}
