package io.leasefs.common.api;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;

/** The messages of the heartbeat stream between a chunkserver and the master (section 2). */
public final class Heartbeat {
  private Heartbeat() {}

  /**
   * Sent by a chunkserver at every heartbeat interval, and immediately for urgent reports.
   *
   * @param highestOrdinal the highest position in the masters' log that the server has seen
   * @param inventoryEpoch raised when the server needs to send a new full report
   * @param knownDeadWatermark the watermark of its list of live sessions; 0 if it needs a whole
   *     list
   * @param stopping whether the server is shutting down in order
   */
  public record Request(
      String clusterId,
      ServerId server,
      long incarnation,
      long sequence,
      long highestTerm,
      SessionId session,
      long heldDigest,
      Optional<List<HeldLease>> heldInFull,
      List<LeaseName> released,
      List<LeaseName> revocationsAcknowledged,
      List<SealAnswer> sealAnswers,
      List<VersionStarted> versionStarts,
      List<FailedMember> failedMembers,
      List<ReplicaReport> replicas,
      List<ChunkHandle> replicasGone,
      List<DiskReport> disks,
      long openChunks,
      long pausesSeen,
      long highestOrdinal,
      long inventoryEpoch,
      Optional<ReportPage> page,
      long knownDeadWatermark,
      Copies.Report copies,
      Release release,
      boolean stopping,
      List<VerifyAnswer> verifyAnswers,
      Observations observations) {

    public Request withCopies(Copies.Report report) {
      return with(report, observations);
    }

    public Request withObservations(Observations observed) {
      return with(copies, observed);
    }

    private Request with(Copies.Report report, Observations observed) {
      return new Request(
          clusterId,
          server,
          incarnation,
          sequence,
          highestTerm,
          session,
          heldDigest,
          heldInFull,
          released,
          revocationsAcknowledged,
          sealAnswers,
          versionStarts,
          failedMembers,
          replicas,
          replicasGone,
          disks,
          openChunks,
          pausesSeen,
          highestOrdinal,
          inventoryEpoch,
          page,
          knownDeadWatermark,
          report,
          release,
          stopping,
          verifyAnswers,
          observed);
    }
  }

  /**
   * A server's wall clock, and the results of its probes since its last request.
   *
   * @param wallMillis Unix time; 0 if it is not reported
   * @param notReached only peers whose probes have all failed for {@link #SUSTAINED_NANOS}. The
   *     server keeps that time, so that a new leader need not wait again
   */
  public record Observations(long wallMillis, List<ServerId> reached, List<ServerId> notReached) {
    public static final long SUSTAINED_NANOS = 20_000_000_000L;

    /** Failures that are further apart than this are unrelated. */
    public static final long MAX_GAP_NANOS = 30_000_000_000L;

    public static final Observations NONE = new Observations(0, List.of(), List.of());
  }

  /** A chunkserver that another one should try to reach. */
  public record ProbeTarget(ServerId server, ServerAddress address) {}

  /** Requests the next page of a full report: about {@code limit} replicas above {@code after}. */
  public record PageRequest(ChunkHandle after, int limit) {}

  /** All replicas that a server has with {@code after < handle <= through}, in any order. */
  public record ReportPage(ChunkHandle after, ChunkHandle through, List<ReplicaReport> replicas) {
    /** The {@code after} of the first page. */
    public static final ChunkHandle START = new ChunkHandle(0);

    /** The {@code through} of the last page. */
    public static final ChunkHandle END = new ChunkHandle(Long.MAX_VALUE);

    public boolean covers(ChunkHandle chunk) {
      return chunk.value() > after.value() && chunk.value() <= through.value();
    }
  }

  /** Identifies a chunk lease. */
  public record LeaseName(ChunkHandle chunk, long version) {}

  /** A lease that the server holds. */
  public record HeldLease(ChunkHandle chunk, long version, long token) {}

  /** How reliable a replica's last serial is. */
  public enum Certainty {
    CERTAIN,
    /** The last serial is only a lower bound, because of a power failure. */
    UNCERTAIN,
    DAMAGED,
    /** The server does not have the chunk. This never counts as an empty replica. */
    UNKNOWN_CHUNK
  }

  /**
   * A replica's reply to a {@link SealCommand}: its promise and the state of its history.
   *
   * @param restarted whether the replica was loaded from its disk, and has started no version
   *     since. It cannot tell whether its files were put back to an older state meanwhile.
   */
  public record SealAnswer(
      ChunkHandle chunk,
      ReplicaId replica,
      long version,
      long promised,
      long accepted,
      long lastSerial,
      long committedSerial,
      long lengthBytes,
      boolean endsInSeal,
      boolean overwritesAboveCommitted,
      Certainty certainty,
      boolean restarted) {
    /** The answer of a server that does not have the replica. */
    public static SealAnswer unknownChunk(SealCommand seal) {
      return withoutHistory(
          seal.chunk(), seal.member().replica(), seal.version(), 0, Certainty.UNKNOWN_CHUNK);
    }

    /** The same promise from a replica whose history must not be used. */
    public SealAnswer asDamaged() {
      return withoutHistory(chunk, replica, version, promised, Certainty.DAMAGED);
    }

    private static SealAnswer withoutHistory(
        ChunkHandle chunk, ReplicaId replica, long version, long promised, Certainty certainty) {
      return new SealAnswer(
          chunk,
          replica,
          version,
          promised,
          /* accepted= */ 0,
          /* lastSerial= */ 0,
          /* committedSerial= */ 0,
          /* lengthBytes= */ 0,
          /* endsInSeal= */ false,
          /* overwritesAboveCommitted= */ false,
          certainty,
          /* restarted= */ false);
    }
  }

  /** The version start is durable at this replica. */
  public record VersionStarted(
      ChunkHandle chunk,
      ReplicaId replica,
      long version,
      ServerId seed,
      long firstSerial,
      long lengthBytes,
      Optional<ChunkSeal> seal) {}

  /** Why a member is reported as failed. */
  public enum MemberFailure {
    /** It is silent, makes no progress or rejects requests. */
    UNREACHABLE,
    /** It is healthy, but too far behind to catch up from the seed's journal. */
    NEEDS_COPY
  }

  /**
   * Reports a failed chain member (from the primary of an active version) or a failed recovery
   * target (from the seed of a pending version).
   */
  public record FailedMember(
      ChunkHandle chunk, long version, ServerId member, MemberFailure failure, String why) {}

  /** State of one replica on a disk. */
  public enum ReplicaState {
    OPEN,
    SEALED,
    /** A new replica that is catching up; {@code lastSerial} is its progress. */
    LEARNER,
    DAMAGED
  }

  /**
   * A replica as its server reports it. If the replica is too corrupt to be identified, only the
   * chunk handle is valid.
   *
   * @param mendable only data blocks are corrupt: the other blocks are still served, and the
   *     corrupt ones can be fetched from other replicas
   * @param condemned it is permanently unusable: neither block repair nor free disk space can
   *     restore it
   */
  public record ReplicaReport(
      ChunkSpec spec,
      ReplicaId replica,
      DiskId disk,
      ReplicaState state,
      long promised,
      long accepted,
      long lastSerial,
      long committedSerial,
      long lengthBytes,
      Optional<ChunkSeal> seal,
      boolean mendable,
      boolean condemned) {
    /** The id reported for a replica whose real id cannot be read from the disk. */
    public static final ReplicaId UNKNOWN = new ReplicaId(0);
  }

  /** The space and health of one disk. */
  public record DiskReport(
      DiskId disk,
      long freeBytes,
      long totalBytes,
      boolean full,
      boolean stalled,
      DiskDetails details) {

    /** Whether the disk is out of service, which is reported as a capacity of zero. */
    public boolean failed() {
      return totalBytes == 0;
    }
  }

  /** The master's result for a heartbeat. */
  public enum Status {
    OK,
    NOT_LEADER,
    UNKNOWN_SESSION,
    STALE_INCARNATION,
    NEED_FULL_REPORT,
    WRONG_CLUSTER
  }

  /**
   * The master's reply, which delivers lease grants to the server.
   *
   * @param appliedOrdinal the position of the last applied log entry; 0 if not reported
   * @param sessionChanges the sessions that have begun and ended since the watermark of the request
   * @param permitNanos how long the site leases let the server acknowledge writes to all files,
   *     counted like {@code ttlNanos}; empty if there is no limit
   */
  public record Response(
      String clusterId,
      long term,
      ServerId leader,
      long number,
      long answersSequence,
      Status status,
      Optional<ServerAddress> leaderHint,
      long ttlNanos,
      List<LeaseGrant> grants,
      List<LeaseName> revocations,
      List<Command> commands,
      long appliedOrdinal,
      Optional<PageRequest> pageRequest,
      List<ChunkTokens.SigningKey> tokenKeys,
      boolean usesErasureCoding,
      Copies.Rate copyRate,
      FeatureLevel featureLevel,
      List<ProbeTarget> probeTargets,
      Optional<SessionChanges> sessionChanges,
      Optional<Long> permitNanos) {

    public Response withTokenKeys(List<ChunkTokens.SigningKey> keys) {
      return new Response(
          clusterId,
          term,
          leader,
          number,
          answersSequence,
          status,
          leaderHint,
          ttlNanos,
          grants,
          revocations,
          commands,
          appliedOrdinal,
          pageRequest,
          keys,
          usesErasureCoding,
          copyRate,
          featureLevel,
          probeTargets,
          sessionChanges,
          permitNanos);
    }
  }

  /**
   * A command from the master. Each states its preconditions, which the chunkserver checks again.
   */
  public sealed interface Command {
    ChunkHandle chunk();
  }

  /**
   * Tells a replica to promise this version and report its state. {@code initial} is the first
   * configuration, present while the active version is 1, so that a member that never received the
   * first frame can create an empty replica and promise.
   */
  public record SealCommand(
      ChunkSpec spec, Member member, long version, Optional<Configuration> initial)
      implements Command {
    @Override
    public ChunkHandle chunk() {
      return spec.handle();
    }
  }

  /**
   * Tells the seed to bring the targets up to date with its history and start the version.
   *
   * @param seal the version start also seals the chunk
   * @param reopen the version start cancels an earlier seal; otherwise a sealed chunk stays sealed.
   *     Cannot be combined with {@code seal}
   */
  public record RecoverCommand(
      ChunkSpec spec,
      long version,
      List<Target> targets,
      boolean seal,
      boolean reopen,
      long fenceFloor)
      implements Command {
    @Override
    public ChunkHandle chunk() {
      return spec.handle();
    }
  }

  /** A replica that takes part in a recovery or repair, and its address. */
  public record Target(Member member, ServerAddress address) {}

  /**
   * Tells a server to create a learner by copying the source replica.
   *
   * @param original if present, the server instead copies the source's replica of this sealed
   *     chunk, and the result is the first version of a new chunk
   * @param rebuild if present, the server computes the content, and the source is the learner
   * @param priority ignored for a copy on write, which is always urgent
   * @param partial whether the copy may lack the blocks that are corrupt in the source
   */
  public record CopyCommand(
      ChunkSpec spec,
      Member learner,
      long version,
      Member source,
      ServerAddress sourceAddress,
      Optional<ChunkSeal> seal,
      Optional<ChunkHandle> original,
      Optional<Erasure.Rebuild> rebuild,
      Copies.Priority priority,
      boolean partial)
      implements Command {

    public CopyCommand withPriority(Copies.Priority other) {
      return new CopyCommand(
          spec, learner, version, source, sourceAddress, seal, original, rebuild, other, partial);
    }

    @Override
    public ChunkHandle chunk() {
      return spec.handle();
    }
  }

  /**
   * Tells a server to replace the corrupt blocks of its replica with valid ones from the sources.
   * The sources may themselves be corrupt in other blocks.
   *
   * @param stripe how to compute the blocks that no source has
   */
  public record RepairCommand(
      ChunkHandle chunk,
      Member member,
      List<Target> sources,
      Optional<Erasure.Reconstruction> stripe)
      implements Command {
    public RepairCommand {
      sources = List.copyOf(sources);
    }
  }

  /**
   * Deletes a replica if its id matches and it has accepted no version above {@code
   * highestVersion}.
   */
  public record DeleteCommand(ChunkHandle chunk, ReplicaId replica, long highestVersion)
      implements Command {}

  /** Tells a server to read a replica and verify its checksums. Sent from feature level 2. */
  public record VerifyCommand(ChunkHandle chunk, ReplicaId replica) implements Command {}

  /** The reply to a {@link VerifyCommand}. A replica that could not be read is not intact. */
  public record VerifyAnswer(ChunkHandle chunk, ReplicaId replica, boolean intact) {}

  /** Tells the primary to seal the chunk with a SEAL mutation. */
  public record CloseCommand(ChunkHandle chunk, long version) implements Command {}

  /**
   * Announces that the master has logged the activation or seal, so everything up to this serial is
   * committed.
   */
  public record SettledCommand(ChunkHandle chunk, long version, long serial) implements Command {}
}
