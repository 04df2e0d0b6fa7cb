package io.leasefs.mirror;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.mirror.tree.TreeTransfer;

/** What a {@link Mirror} tells its user while it works. */
public sealed interface MirrorEvent {
  /** The mirror begins or continues to send this snapshot of the source. */
  record RoundStarted(Site source, Site standby, String snapshot, long number)
      implements MirrorEvent {}

  /**
   * Both sides have logged a round.
   *
   * @param snapshot the name of the source's snapshot
   * @param totals the work since the round was started or continued, which took {@code nanos}
   */
  record RoundCompleted(
      Site source,
      Site standby,
      String snapshot,
      long number,
      TreeTransfer.Totals totals,
      long nanos,
      Gaps gaps)
      implements MirrorEvent {}

  /** What a directory held before it became the standby has been saved as a snapshot. */
  record Kept(Site site, String snapshot) implements MirrorEvent {}

  /** The service tries again after a pause. */
  record Retrying(LeaseFsException failure, long pauseNanos) implements MirrorEvent {}

  /** The procedure waits for a lock or a lease. */
  record Waiting(String what) implements MirrorEvent {}

  /** Any other step that an operator should know of. */
  record Notice(String text) implements MirrorEvent {}
}
