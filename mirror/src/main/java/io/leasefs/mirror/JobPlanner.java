package io.leasefs.mirror;

import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.mirror.tree.TreeTransfer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Plans the transfer of a round from what is missing on each side. All paths of files are relative
 * to the mirrored directory.
 *
 * @param source has gaps only if it was promoted with them, and no round has been completed since
 * @param standby its gaps are the files that the last round has skipped; see {@link GapLog}
 * @param unreadableAtSource the files of the round's snapshot that the source cannot read
 * @param lostAtStandby the copies that the standby has lost
 */
record JobPlanner(
    State source, State standby, UnreadableFiles unreadableAtSource, List<String> lostAtStandby) {

  /** Returns the job that makes the target equal to this snapshot of the directory. */
  TreeTransfer.Job plan(FilePath directory, String snapshot, FilePath target) {
    Optional<String> abandonedRound = standby.progress().pinned().stream().findFirst();
    return new TreeTransfer.Job(
        directory,
        snapshotThatStandbyEquals(),
        snapshot,
        target,
        filesToResend(),
        abandonedRound,
        baseForClones(),
        filesToSkipIfUnreadable());
  }

  /**
   * The source's snapshot of the last round, so that only the differences from it are sent. If this
   * is empty, the job compares every file.
   */
  private Optional<String> snapshotThatStandbyEquals() {
    boolean promotedWithGaps = !source.gaps().isEmpty();
    // An entry with the reserved name is one gap, but may be a whole tree.
    boolean mayLackATree = standby.gaps().stream().anyMatch(JobPlanner::hasReservedName);
    return promotedWithGaps || mayLackATree
        ? Optional.empty()
        : source.lastRound().map(Round::snapshot);
  }

  private static boolean hasReservedName(String path) {
    return path.endsWith("/" + SnapshotApi.DIRECTORY_NAME);
  }

  /** The files to send even if they have not changed. */
  private List<String> filesToResend() {
    Set<String> files = new TreeSet<>(lostAtStandby);
    // A file that both sides have lost must not stop the round.
    unreadableAtSource.all().forEach(files::remove);
    files.addAll(standby.gaps());
    return List.copyOf(files);
  }

  /**
   * The files that are skipped after one failed read. If a file's chunkserver may only be
   * restarting, one round waits for it, and the later ones do not.
   */
  private Set<String> filesToSkipIfUnreadable() {
    Set<String> files = new TreeSet<>(unreadableAtSource.lost());
    for (String file : unreadableAtSource.waiting()) {
      boolean awaitedBefore = standby.gaps().contains(file);
      if (awaitedBefore) {
        files.add(file);
      }
    }
    return files;
  }

  /** The snapshots of the last round, from which the standby may clone instead of receiving. */
  private Optional<TreeTransfer.Base> baseForClones() {
    if (source.lastRound().isEmpty() || standby.lastRound().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new TreeTransfer.Base(
            source.lastRound().get().snapshot(),
            standby.lastRound().get().snapshot(),
            filesNotToClone()));
  }

  /** The files that one side's snapshot of the last round lacks, or has in another version. */
  private Set<String> filesNotToClone() {
    Set<String> files = new TreeSet<>(lostAtStandby);
    files.addAll(source.gaps());
    files.addAll(standby.gaps());
    return files;
  }
}
