package io.leasefs.common.api;

import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The master's interface for mirrors (protocol, "Mirrors and the site lease"). Each of the two
 * clusters logs one {@link State} for its directory. The clusters never talk to each other: the
 * mirror, a client of both, changes their states with {@link MirrorStep}s.
 */
public interface MirrorApi {
  /** The maximum number of mirrored directories in a cluster. */
  int MAX_MIRRORS = 64;

  /** The maximum length of a progress value, an error or any other text, in characters. */
  int MAX_TEXT = 4096;

  /** The maximum number of snapshots that a mirror protects beside that of its last round. */
  int MAX_PINNED = 8;

  /** The maximum number of tickets in a step, and in a source's state. */
  int MAX_TICKETS = 16;

  /** The maximum number of paths in {@link State#gaps}. */
  int MAX_GAPS = 256;

  /** The maximum total length of those paths, in bytes. */
  int MAX_GAP_BYTES = 128 << 10;

  /** The longest site lease: 30 days. */
  long MAX_LEASE_NANOS = 30 * 86_400_000_000_000L;

  /** What a mirrored directory is used for. */
  enum Role {
    /** Clients may write, unless the directory has a site lease that has run out. */
    SOURCE,
    /** A source in which nobody may write, because it is about to become the standby. */
    FROZEN,
    /** Only the admitted mirror may write. */
    STANDBY,
    /** A standby that completes no more rounds. Only the admitted mirror may write. */
    PROMOTING;

    /** Whether the mirror writes to this side. */
    public boolean receives() {
      return this == STANDBY || this == PROMOTING;
    }
  }

  /** The other side of a mirror. */
  record Peer(String clusterId, FilePath directory) {}

  /**
   * What the operator has asked for. The lease in force is {@link State#leaseNanos}.
   *
   * @param maxLagNanos 0 for no site lease
   */
  record Settings(long intervalNanos, long maxLagNanos) {}

  /**
   * A complete round.
   *
   * @param snapshot the name of this side's snapshot with the round's content
   * @param takenMillis the wall time of the source's snapshot, used only to show the lag
   */
  record Round(long number, String snapshot, long takenMillis) {}

  /**
   * What a mirror needs in order to continue after a restart.
   *
   * @param value on a standby, not empty while the directory may differ from its last round. Its
   *     scheduled snapshots wait meanwhile. The text has no meaning to the master.
   * @param pinned names of the directory's snapshots, which need not exist yet. Nobody can delete
   *     or rename these, or the snapshot of the last round.
   */
  record Progress(String value, List<String> pinned) {
    public static final Progress NONE = new Progress("", List.of());

    public Progress {
      pinned = List.copyOf(pinned);
    }
  }

  /** A reading of the monotonic clock of one master process, which only that process can use. */
  record Ticket(long process, long nanos) {}

  /**
   * The logged state of a mirrored directory.
   *
   * @param pair the same on both sides, and unique to this mirror
   * @param epoch starts at 1, and rises whenever the other side becomes the source
   * @param token the fencing token of the admitted mirror, issued by this cluster
   * @param leaseNanos the length of the site lease that binds a source, or that a standby waits
   *     for; 0 if there is none
   * @param restored whether a restore from a backup has stopped the mirror
   * @param gaps the files, relative to the directory, that this side's last round may lack or have
   *     in an older version. Only administrators see them.
   */
  record State(
      FilePath directory,
      String pair,
      Peer peer,
      Role role,
      long epoch,
      long token,
      Settings settings,
      Optional<Round> lastRound,
      Progress progress,
      long leaseNanos,
      boolean restored,
      List<String> gaps) {
    public State {
      gaps = List.copyOf(gaps);
    }
  }

  /**
   * What a running mirror says about itself. It is not logged.
   *
   * @param error why the last attempt failed, or which files the standby does not protect; empty if
   *     all is well. Users who are not administrators get a fixed text instead.
   */
  record Report(long bytesLeft, String error) {}

  /**
   * A mirrored directory as the leader sees it.
   *
   * @param writable whether ordinary clients may write now
   * @param draining whether a standby's former writers may still have open chunks. Meanwhile the
   *     mirror's own writes, and steps that depend on this, are told to retry.
   * @param remainingNanos on a source with a site lease, the time until it turns read-only; on a
   *     standby, the time until it can be promoted; otherwise 0
   * @param ticketHolders the master processes for which a source has logged a ticket
   * @param lagMillis the age of the last round, or of the mirror if it has completed none
   * @param report the latest that this leader has received
   * @param silentNanos the time since that report, or else since this leader learned of the mirror
   */
  record Status(
      State state,
      boolean writable,
      boolean draining,
      long remainingNanos,
      List<Long> ticketHolders,
      long lagMillis,
      Optional<Report> report,
      long silentNanos) {
    public Status {
      ticketHolders = List.copyOf(ticketHolders);
    }
  }

  /**
   * A step, and the state that it expects. Both numbers are 0 for {@link MirrorStep.Pair}.
   *
   * @param epoch the directory's present epoch
   * @param token the directory's present token
   */
  record Transition(FilePath directory, long epoch, long token, MirrorStep step) {}

  /**
   * Takes a step once, and returns the directory's token after it. Only for administrators.
   *
   * <p>Fails with NOT_FOUND if the directory is not mirrored; with FENCED if its epoch or token is
   * another, or its role does not allow the step; and with {@link ErrorReason#MIRROR_RESTORED}
   * after a restore from a backup.
   */
  CompletableFuture<Long> changeMirror(RequestId id, Transition transition);

  /** Returns the mirrored directories that the caller may list, by path. */
  CompletableFuture<List<Status>> listMirrors();

  /** Stores a report in the leader's memory. Fails with FENCED if the token is not current. */
  CompletableFuture<Void> reportMirror(FilePath directory, long token, Report report);

  /** Returns a ticket of this master, which need not be the leader. */
  CompletableFuture<Ticket> takeTicket();
}
