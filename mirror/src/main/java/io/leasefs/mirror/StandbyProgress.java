package io.leasefs.mirror;

import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.mirror.tree.TreeTransfer.Phase;
import java.util.List;

/**
 * How a standby's directory differs from its last round. The master logs it as text: either empty,
 * or the four fields with spaces between them, as in {@code COPYING BUILD mirror-7-03fa9c41d2e8
 * 1798879262000}.
 *
 * @param snapshot the source's snapshot that is being copied, or the standby's own from before a
 *     rollback
 * @param takenMillis the wall time of the source's snapshot
 */
record StandbyProgress(Stage stage, Phase phase, String snapshot, long takenMillis) {
  static final StandbyProgress DIVERGED = new StandbyProgress(Stage.DIVERGED, Phase.DETACH, "", 0);
  static final StandbyProgress SWITCHED = new StandbyProgress(Stage.SWITCHED, Phase.DETACH, "", 0);
  private static final StandbyProgress IDLE = new StandbyProgress(Stage.IDLE, Phase.DETACH, "", 0);

  enum Stage {
    /** The directory equals the last round. */
    IDLE,
    /** It may hold changes by users, which exist nowhere else. */
    DIVERGED,
    /** It was frozen for the last round, but closing a file may have changed its time since. */
    SWITCHED,
    /** It holds part of the next round. */
    COPYING,
    /** It is on its way back to the last round. */
    ROLLING_BACK
  }

  static StandbyProgress of(State standby) {
    String value = standby.progress().value();
    if (value.isEmpty()) {
      return standby.lastRound().isPresent() ? IDLE : DIVERGED;
    }
    String[] fields = value.split(" ", -1);
    try {
      return new StandbyProgress(
          Stage.valueOf(fields[0]), Phase.valueOf(fields[1]), fields[2], Long.parseLong(fields[3]));
    } catch (IllegalArgumentException | IndexOutOfBoundsException unknown) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          standby.directory() + ": this release cannot continue from the progress '" + value + "'",
          "use the release that last ran the mirror",
          unknown);
    }
  }

  StandbyProgress at(Phase next) {
    return new StandbyProgress(stage, next, snapshot, takenMillis);
  }

  /** The form to log, which also protects these snapshots of the standby. */
  Progress pinning(String... snapshots) {
    return new Progress(
        stage + " " + phase + " " + snapshot + " " + takenMillis, List.of(snapshots));
  }
}
