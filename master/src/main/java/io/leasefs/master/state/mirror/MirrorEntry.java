package io.leasefs.master.state.mirror;

import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Optional;

/**
 * The logged record of a mirrored directory. {@link State} describes most of its fields.
 *
 * @param stoppedAt the ordinal since which nobody may write, not even the mirror; otherwise 0
 */
public record MirrorEntry(
    Pairing pairing,
    Role role,
    long epoch,
    Admission admission,
    Optional<Round> lastRound,
    Progress progress,
    SiteLease lease,
    long stoppedAt,
    boolean restored,
    List<String> gaps) {

  /** What never changes. That includes the path, because the directory cannot be moved. */
  public record Pairing(
      FilePath directory, FileId inode, String pair, Peer peer, long wallMillis) {}

  public FilePath directory() {
    return pairing.directory;
  }

  public boolean isStopped() {
    return stoppedAt != 0;
  }

  /** Whether the log accepts the changes of ordinary clients. */
  public boolean isWritable() {
    return role == Role.SOURCE && !isStopped();
  }

  /** Whether the mirror waits until former writers can no longer write. */
  public boolean isDraining() {
    return role.receives() && isStopped();
  }

  /** Whether the settings ask for a site lease, which may not be in force yet. */
  public boolean wantsLease() {
    return admission.settings().maxLagNanos() > 0;
  }

  /** Whether the client is the admitted mirror, or one that it has replaced. */
  public boolean isMirror(ClientId client) {
    return client.high() == admission.client() || admission.hasFenced(client);
  }

  public State state() {
    return new State(
        directory(),
        pairing.pair,
        pairing.peer,
        role,
        epoch,
        admission.token(),
        admission.settings(),
        lastRound,
        progress,
        lease.lengthNanos(),
        restored,
        gaps);
  }

  boolean pins(String snapshot) {
    return progress.pinned().contains(snapshot)
        || lastRound.filter(round -> round.snapshot().equals(snapshot)).isPresent();
  }

  MirrorEntry withRole(Role next, long nextEpoch) {
    return new MirrorEntry(
        pairing, next, nextEpoch, admission, lastRound, progress, lease, stoppedAt, restored, gaps);
  }

  MirrorEntry withAdmission(Admission next) {
    return new MirrorEntry(
        pairing, role, epoch, next, lastRound, progress, lease, stoppedAt, restored, gaps);
  }

  MirrorEntry withProgress(Optional<Round> round, Progress next) {
    return new MirrorEntry(
        pairing, role, epoch, admission, round, next, lease, stoppedAt, restored, gaps);
  }

  /** Returns this record with other gaps. */
  public MirrorEntry withGaps(List<String> next) {
    return new MirrorEntry(
        pairing, role, epoch, admission, lastRound, progress, lease, stoppedAt, restored, next);
  }

  MirrorEntry withLease(SiteLease next) {
    return new MirrorEntry(
        pairing, role, epoch, admission, lastRound, progress, next, stoppedAt, restored, gaps);
  }

  MirrorEntry withStoppedAt(long ordinal) {
    return new MirrorEntry(
        pairing, role, epoch, admission, lastRound, progress, lease, ordinal, restored, gaps);
  }

  MirrorEntry asRestored() {
    return new MirrorEntry(
        pairing,
        role,
        epoch,
        admission,
        lastRound,
        progress,
        lease,
        stoppedAt,
        /* restored= */ true,
        gaps);
  }
}
