package io.leasefs.master.log;

import io.leasefs.common.api.Choices;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.common.security.Identity;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * An entry of the master's log (protocol, section 3). It carries everything needed to apply it
 * deterministically, such as the wall time and placements. If the decision depended on a clock, it
 * also carries the leader's <em>term</em> and is rejected in any other term. "The ordinal" below
 * means the entry's own ordinal.
 */
public sealed interface Operation {

  /** A client's request to change the namespace, which is applied at most once. */
  sealed interface NamespaceOperation extends Operation {
    ClientCall call();
  }

  /** A change to files and directories, as {@code ChangeRules} defines it. */
  sealed interface FileOperation extends NamespaceOperation {
    /** The leader's time; 0 if the operation sets no time. */
    default long wallMillis() {
      return 0;
    }

    /** The existing file whose content the operation changes, or allows its client to change. */
    default Optional<FilePath> writtenFile() {
      return switch (this) {
        case OpenForWrite o -> Optional.of(o.path());
        case OpenExclusive o -> Optional.of(o.path());
        case Concat o -> Optional.of(o.target());
        default -> Optional.empty();
      };
    }
  }

  /** A step in restoring from a backup; {@code RestoreApplier} applies it. */
  sealed interface RestoreOperation extends Operation {}

  /** A decision about a chunk's replicas or lease; {@code ChunkApplier} applies it. */
  sealed interface ChunkOperation extends Operation {}

  // ---------------------------------------------------------------- parts

  /**
   * A client's request. A retry gets the original result. A client's first request creates its
   * session, but fails with UNKNOWN_SESSION if the client is unknown and the master has discarded
   * clients since it connected, because it may be one of them.
   *
   * @param ttlNanos the TTL of a session that this call creates
   * @param term the term in which it was checked against cache leases; 0 in older entries
   * @param caller empty without TLS
   * @param onlyInTerm whether it is rejected in any other term, because a later leader may have
   *     refused the request without logging anything; false in older entries
   * @param upgradesRules whether the state is at feature level 1 from this call on; only entries of
   *     old releases have it
   */
  record ClientCall(
      RequestId id,
      long ttlNanos,
      long term,
      Optional<Identity> caller,
      boolean onlyInTerm,
      boolean upgradesRules) {

    public ClientCall(RequestId id, long ttlNanos, long term) {
      this(
          id,
          ttlNanos,
          term,
          Optional.empty(),
          /* onlyInTerm= */ false,
          /* upgradesRules= */ false);
    }

    /** The caller's name; empty without TLS. */
    public String user() {
      return caller.map(Identity::name).orElse("");
    }
  }

  /** A location for a replica, with the server's incarnation and session when it was chosen. */
  record Placement(ServerId server, DiskId disk, long incarnation, SessionId session) {}

  /** A replica that takes part in a change, with the incarnation in which it replied. */
  record Participant(Member member, long incarnation) {}

  /** The recovery source: the one replica whose history a new version adopts. */
  record Seed(ServerId server, long incarnation) {}

  /** Identifies a chunk lease. */
  record LeaseId(ChunkHandle chunk, long version, SessionId session) {}

  /** Why a chunk is reconfigured. */
  enum ReconfigurationReason {
    /** The previous lease expired or was released, and the chunk is needed again. */
    NO_PRIMARY,
    /** The primary is silent or dead. */
    PRIMARY_LOST,
    /** The primary reported a secondary as failed. */
    MEMBER_FAILED,
    /** A caught-up learner joins. */
    MEMBER_JOINS,
    /** The primary hands over: drain, rebalance, stalled disk. */
    HAND_OVER,
    /**
     * The chunk is sealed so that a writer can continue without waiting for the lease to expire.
     */
    EARLY_SEAL,
    /** The last writer has closed or died and there is no primary to seal the chunk. */
    CLOSE,
    /** The file is being deleted, so the chunk is sealed permanently. */
    DELETE,
    /** A closed file is appended to. */
    REOPEN,
    /**
     * Like REOPEN, for any chunk of the file. The pending reconfiguration is recorded as REOPEN.
     */
    OVERWRITE,
    /** The file was opened for writing with a fencing token. */
    FENCE
  }

  // ---------------------------------------------------------------- cluster and servers

  /** The first entry of a cluster, which sets its id. Rejected if it already has one. */
  record FoundCluster(String clusterId, long wallMillis, FeatureLevel level) implements Operation {}

  /** Finalizes an upgrade. Does nothing at or above this level. */
  record RaiseFeatureLevel(FeatureLevel level) implements Operation {}

  /**
   * Starts a new generation after part of the log was lost. Later ordinals and chunk versions carry
   * the new generation, so none is reused. Chunkserver sessions and leases end, and pending
   * reconfigurations start again. Rejected unless the generation is higher than the current one.
   *
   * @param wallMillis determines where the generation's ordinals begin; 0 in older entries, which
   *     neither end client sessions nor allow {@link AdoptReplicas}
   */
  record RaiseGeneration(int generation, long wallMillis) implements Operation {}

  /** The log was created from a backup. Leaders are read-only until the generation is raised. */
  record MarkRestored() implements RestoreOperation {}

  /**
   * Sets the record of a restored chunk to what these replicas hold. Other content than the logged
   * seal is rejected once a client has written the file. If an inner chunk's length changes, the
   * later chunks are removed.
   *
   * @param version the newest that the replicas have started
   * @param lengthBytes as of {@code committedSerial}
   * @param seal empty if the replicas are open
   */
  record AdoptReplicas(
      ChunkHandle chunk,
      long version,
      long committedSerial,
      long lengthBytes,
      Optional<ChunkSeal> seal,
      List<Member> members,
      long wallMillis)
      implements RestoreOperation {
    public AdoptReplicas {
      members = List.copyOf(members);
    }
  }

  /**
   * No member of a restored chunk holds its data. Their replicas stop counting, and an open chunk
   * gets a seal that no replica has, so that reads fail and the file can be truncated and purged.
   */
  record DisownReplicas(ChunkHandle chunk) implements RestoreOperation {}

  /**
   * Gives a restored file the chunk that replaced a lost one after the backup.
   *
   * @param unconfirmed whether only a client has said so, in which case {@code fsck} names the file
   */
  record AdoptReplacement(
      FileId file, int index, ChunkHandle lost, AdoptReplicas replicas, boolean unconfirmed)
      implements RestoreOperation {}

  /** Forgets that a restore may have mixed the files at or below this path, also in the trash. */
  record AcceptMixedFiles(FilePath path) implements RestoreOperation {}

  /**
   * Registers a chunkserver incarnation. A newer incarnation proves that the previous process is
   * dead, so this entry also ends the previous session and its leases. Rejected if the incarnation
   * is lower than the logged one, is equal with a different nonce, or has a lineage that lacks the
   * logged one. A retry with the same nonce gets the same session while that is alive.
   */
  record RegisterServer(
      ServerId server,
      Endpoints endpoints,
      String rack,
      long incarnation,
      long nonce,
      Lineage lineage,
      String bootId,
      long ttlNanos,
      List<DiskId> disks,
      long wallMillis)
      implements Operation {
    public RegisterServer {
      disks = List.copyOf(disks);
    }
  }

  /** Records that this incarnation of a server is shutting down in order, which delays repair. */
  record RecordStop(ServerId server, long incarnation, long wallMillis) implements Operation {}

  /** Stops placing leases and replicas on a server. {@code undo} returns it to service. */
  record DrainServer(ServerId server, boolean undo) implements Operation {}

  /** Records the rebalance that a new leader should continue, or that there is none. */
  record RecordRebalance(long term, Optional<Rebalance.Settings> running) implements Operation {}

  /** Sets the heap that the records of changes may take, and evicts those that exceed it. */
  record LimitChanges(long maxBytes) implements Operation {}

  /** Changes the record of a mirrored directory. */
  sealed interface MirrorOperation extends Operation {}

  /** A step of a mirror. Result: {@link OperationResult.Counted}, with the directory's token. */
  record ChangeMirror(ClientCall call, MirrorApi.Transition transition, long wallMillis)
      implements MirrorOperation, NamespaceOperation {}

  /** Makes a source read-only, unless its site lease no longer has this ordinal. */
  record ExpireSiteLease(long term, FilePath directory, long lease) implements MirrorOperation {}

  /** Ends the openings in a draining standby, provided that none of its chunks is writable. */
  record DrainMirror(FilePath directory) implements MirrorOperation {}

  /** Puts servers into maintenance. A duration of zero ends it. */
  record SetMaintenance(List<ServerId> servers, long wallMillis, long durationMillis)
      implements Operation {
    public SetMaintenance {
      servers = List.copyOf(servers);
    }
  }

  /** Removes a server that has no session and no replicas. */
  record RemoveServer(ServerId server) implements Operation {}

  /**
   * Ends the server or client sessions that expired on the clock of this term's leader, together
   * with their leases, openings and unfinished puts. Unknown sessions are skipped.
   */
  record EndSessions(long term, List<SessionId> sessions, long wallMillis) implements Operation {
    public EndSessions {
      sessions = List.copyOf(sessions);
    }
  }

  /** Discards the stored results of clients whose session ended at or before this ordinal. */
  record ForgetClients(long term, long endedThrough) implements Operation {}

  // ---------------------------------------------------------------- files, by clients

  /**
   * Creates and opens a file. If {@code firstChunk} is not empty, also creates its first chunk at
   * version 1, with the first placement as primary. A name with {@link FilePath#HIDDEN_PREFIX} is
   * an unfinished put, which is deleted when the session ends unless it has been renamed.
   *
   * @param term the term of the leader that chose the placements. The entry is rejected in any
   *     other, because a later leader may have refused the request without logging anything, and
   *     the file would never be closed; 0 in entries stored by older releases, which apply in any
   *     term
   */
  record CreateFile(
      ClientCall call,
      FilePath path,
      boolean parents,
      int replication,
      long chunkBytes,
      Durability durability,
      int mode,
      Optional<Choices> choices,
      List<Placement> firstChunk,
      long wallMillis,
      long term)
      implements FileOperation {
    public CreateFile {
      firstChunk = List.copyOf(firstChunk);
    }

    /** The change that it makes, apart from the first chunk. */
    public SmallFiles.Create change() {
      return new SmallFiles.Create(path, parents, replication, chunkBytes, durability, mode)
          .withChoices(choices);
    }
  }

  /**
   * Opens a file for appending. A token above 0 becomes the file's fence floor.
   *
   * @param expected if present, the open is rejected unless the path names this file
   */
  record OpenForWrite(
      ClientCall call, FilePath path, long token, long wallMillis, Optional<FileId> expected)
      implements FileOperation {}

  /**
   * Adds a chunk after chunk {@code afterIndex} (-1 for an empty file), logging that chunk's seal
   * and ending its lease and any pending reconfiguration. If it already has a successor, that is
   * the result. Rejected if the chunk is not sealed and no seal is given.
   *
   * @param neededBytes the least capacity that a quota may leave the chunk; 0 for a whole frame
   */
  record AddChunk(
      ClientCall call,
      FileId file,
      int afterIndex,
      Optional<ChunkSeal> seal,
      List<Placement> placements,
      long wallMillis,
      int neededBytes)
      implements FileOperation {
    public AddChunk {
      placements = List.copyOf(placements);
    }
  }

  /** Creates a spare chunk and its lease, for a file whose last chunk is {@code predecessor}. */
  record AllocateSpare(
      ClientCall call, FileId file, ChunkHandle predecessor, List<Placement> placements)
      implements FileOperation {
    public AllocateSpare {
      placements = List.copyOf(placements);
    }
  }

  /**
   * Adds a spare to its file as {@link AddChunk} adds a new chunk. If that is not possible, its
   * lease is revoked and the result is {@code Done}.
   *
   * @param usable false if the leader knows of a reason not to add it
   */
  record AttachSpare(
      ClientCall call,
      FileId file,
      ChunkHandle spare,
      ChunkSeal predecessorSeal,
      boolean usable,
      long wallMillis)
      implements FileOperation {
    public AttachSpare asUnusable() {
      return new AttachSpare(call, file, spare, predecessorSeal, /* usable= */ false, wallMillis);
    }
  }

  /**
   * Ends an opening. A committed seal of the last chunk is logged with it, idempotently. A seal of
   * an earlier chunk is ignored, because it was logged when the next chunk was added. Before format
   * 2, handle 0 stands for the last chunk. If the last opening ends with the last chunk unsealed,
   * that chunk appears in {@code StateView.chunksToClose}. A publication renames the file
   * atomically; if the rename fails, the whole operation is rejected.
   */
  record CloseFile(
      ClientCall call,
      FileId file,
      long openNumber,
      Optional<SealedChunk> sealed,
      Optional<Publication> publication,
      boolean endSession,
      long wallMillis,
      Optional<Long> writtenMillis)
      implements FileOperation {}

  /** Reserves handles and file ids for small chunks that the client stores on these servers. */
  record ReserveChunks(ClientCall call, int count, List<Placement> placements)
      implements Operation {
    public ReserveChunks {
      placements = List.copyOf(placements);
    }
  }

  /**
   * A batch of changes. Each change, or group of changes, succeeds or fails on its own.
   *
   * @param batch with the cluster's defaults filled in
   * @param noSpace if not empty, new files are refused with this message; only entries of old
   *     releases have it
   * @param term as in {@link CreateFile}
   */
  record WriteFiles(
      ClientCall call, SmallFiles.Batch batch, String noSpace, long wallMillis, long term)
      implements Operation {}

  /** Opens a file that has no writer, and keeps others out. BUSY until its length is final. */
  record OpenExclusive(ClientCall call, FilePath path, long wallMillis) implements FileOperation {}

  /** Ends the opening of the file's exclusive writer, if it has one. */
  record RecoverLease(ClientCall call, FilePath path) implements FileOperation {}

  /**
   * Moves the chunks of the sources to the end of the target and removes the sources.
   *
   * @param countsMoves whether the move is counted in the chunks' versions; false in older entries
   */
  record Concat(
      ClientCall call,
      FilePath target,
      List<FilePath> sources,
      long wallMillis,
      boolean countsMoves)
      implements FileOperation {
    public Concat {
      sources = List.copyOf(sources);
    }
  }

  /** Shortens a file that the client has open. BUSY while an affected chunk is in use. */
  record Truncate(
      ClientCall call, FileId file, long lengthBytes, boolean skipTrash, long wallMillis)
      implements FileOperation {}

  /** Adds holes to a file that the client has open. BUSY while an affected chunk is in use. */
  record MakeHole(ClientCall call, FileId file, HoleChange change, long wallMillis)
      implements FileOperation {}

  /** A single change, from an RPC that predates batches. */
  record ChangePath(ClientCall call, FilePath path, PathChange change, long wallMillis)
      implements FileOperation {}

  /**
   * Marks the trash entries deleted before this wall time for purging. {@code call} is empty if the
   * master itself expires them.
   */
  record EmptyTrash(Optional<ClientCall> call, long deletedBeforeMillis) implements Operation {}

  // ---------------------------------------------------------------- purging

  /**
   * Marks the trash entries with these ordinals for purging, if they are expendable and not held.
   *
   * @param anyKind marks the others too, as one step of emptying a large trash
   */
  record EvictVersions(List<Long> deletions, boolean anyKind) implements Operation {

    public EvictVersions {
      deletions = List.copyOf(deletions);
    }
  }

  /**
   * Removes permanently deleted files with their chunks, and permanently deleted directories. Skips
   * a directory that is not empty, and a file with a chunk that is unsealed, leased or changing.
   * From feature level 3, a large file takes several such entries, and each entry also frees some
   * of the chunks that large truncations have left.
   */
  record PurgeFiles(List<FileId> files) implements Operation {
    public PurgeFiles {
      files = List.copyOf(files);
    }
  }

  // ---------------------------------------------------------------- changing a configuration

  /**
   * Step 1: allocates the next version and replaces any pending reconfiguration. A sealed chunk
   * accepts only REOPEN or OVERWRITE.
   *
   * @param revoke also revokes the lease, because its holder will not be the next primary
   * @param seal the version start also seals the chunk
   */
  record BeginReconfiguration(
      ChunkHandle chunk,
      long version,
      ReconfigurationReason reason,
      boolean revoke,
      boolean seal,
      Optional<Seed> seed)
      implements ChunkOperation {}

  /**
   * Step 3: fixes the seed of this version, which never changes, and the targets it will recover.
   */
  record RecoverReconfiguration(
      ChunkHandle chunk, long version, Seed seed, List<Participant> targets)
      implements ChunkOperation {
    public RecoverReconfiguration {
      targets = List.copyOf(targets);
    }
  }

  /**
   * Step 5: activates the version. The members are the participants that acknowledged the version
   * start, primary first. Rejected unless their incarnations are still registered, there are at
   * least {@code minReplicas}, the primary's session is alive, and no other session has a logged
   * lease on the chunk.
   */
  record Activate(
      ChunkHandle chunk,
      long version,
      SessionId primary,
      List<Participant> members,
      long firstSerial,
      int minReplicas)
      implements ChunkOperation {
    public Activate {
      members = List.copyOf(members);
    }
  }

  /**
   * Logs a committed seal. A seal of the active version has no members; it ends the lease and drops
   * any pending reconfiguration. A seal of the pending version has members as in {@link Activate},
   * but needs no primary and does not wait for the old lease, which stays revoked until it ends.
   */
  record SealChunk(
      ChunkHandle chunk,
      long version,
      ChunkSeal seal,
      List<Participant> members,
      long firstSerial,
      int minReplicas,
      long wallMillis)
      implements ChunkOperation {
    public SealChunk {
      members = List.copyOf(members);
    }
  }

  /** Abandons a pending reconfiguration. Its version is not reused. */
  record AbandonReconfiguration(ChunkHandle chunk, long version) implements ChunkOperation {}

  // ---------------------------------------------------------------- leases

  /**
   * Revokes a lease. The revocation is repeated in every heartbeat response until the lease ends.
   */
  record RevokeLease(LeaseId lease) implements ChunkOperation {}

  /**
   * Ends leases that their holders released, acknowledged as revoked or never received. Unknown
   * leases are skipped.
   *
   * @param term the term in which that was established, since a later leader may have sent the
   *     grant again; 0 for any term
   */
  record EndLeases(long term, List<LeaseId> leases) implements ChunkOperation {
    public EndLeases {
      leases = List.copyOf(leases);
    }
  }

  /** Ends a revoked lease that expired on the clock of this term's leader. */
  record ExpireRevocation(long term, LeaseId lease) implements ChunkOperation {}

  // ---------------------------------------------------------------- replicas

  /**
   * Adds a learner, whose replica id is the ordinal.
   *
   * @param term the term of the leader that chose it, since only that leader knows which servers
   *     are healthy; 0 for any term
   * @param replaces the member on that server whose replica is discarded for it; allowed only while
   *     the pending reconfiguration has no seed
   * @param sealed the leader knew that the chunk is sealed; otherwise no member of a sealed chunk
   *     is replaced
   */
  record OrderReplica(
      long term, ChunkHandle chunk, Placement place, Optional<ReplicaId> replaces, boolean sealed)
      implements ChunkOperation {}

  /**
   * Makes a former replica a member again, if the chunk is still sealed in this version. From
   * feature level 4, it replaces a member on the same server.
   */
  record ReadmitReplica(long term, ChunkHandle chunk, long version, Participant replica)
      implements ChunkOperation {}

  /** Promotes a learner of a sealed chunk to a member, if it has the logged length and checksum. */
  record JoinReplica(
      ChunkHandle chunk,
      ServerId server,
      ReplicaId replica,
      long incarnation,
      long lengthBytes,
      int checksum)
      implements ChunkOperation {}

  /**
   * Removes a learner, or a member of a sealed chunk other than the last one.
   *
   * @param term the term of the leader that knew the other replicas to be healthy, which may no
   *     longer be true in a later term; 0 for any term
   */
  record RemoveReplica(long term, ChunkHandle chunk, ServerId server, ReplicaId replica)
      implements ChunkOperation {}

  // ---------------------------------------------------------------- snapshots and clones

  /** A change to snapshots, clones or shared chunks (protocol, section 13). */
  sealed interface SnapshotOperation extends Operation {}

  /**
   * Copies a file or tree so that the copy shares its chunks, continuing what {@link StageCopy} has
   * copied for the same request. BUSY if a chunk of the source can still change.
   *
   * @param slice the most inodes and chunks to copy; BUSY if more are left
   */
  record CopyTree(
      ClientCall call, Kind kind, FilePath source, FilePath target, int slice, long wallMillis)
      implements SnapshotOperation, NamespaceOperation {
    /** What the copy becomes. Logs and checkpoints store the name. */
    public enum Kind {
      /** The target is {@code SOURCE/.snapshot/NAME}. */
      SNAPSHOT,
      /** The source is {@code TARGET/.snapshot/NAME}. */
      RESTORE,
      CLONE,
      CLONE_REPLACING,
      CLONE_INTO_EMPTY,
      /** A snapshot that is due by its directory's schedule, and will expire. */
      SCHEDULED_SNAPSHOT,
      /** A clone that keeps owners and times. */
      CLONE_PRESERVING;

      public boolean isSnapshot() {
        return this == SNAPSHOT || this == SCHEDULED_SNAPSHOT;
      }
    }
  }

  /**
   * Copies one slice of a large tree, and keeps the source from changing until the copy is
   * committed or dropped. The result counts the inodes copied, which is 0 at the end.
   */
  record StageCopy(CopyTree copy) implements SnapshotOperation {}

  /** Deletes the staged copy, if there is one. */
  record DropStagedCopy() implements SnapshotOperation {}

  /** Sets or removes a directory's schedule. */
  record SetSnapshotSchedule(
      ClientCall call, FilePath directory, Optional<SnapshotSchedule> schedule)
      implements SnapshotOperation, NamespaceOperation {}

  /** Deletes a snapshot, provided that it is a scheduled one and has expired at this time. */
  record ExpireSnapshot(FilePath snapshot, long wallMillis) implements SnapshotOperation {}

  /** Keeps a snapshot from being deleted for at least this long. */
  record LockSnapshot(ClientCall call, FilePath snapshot, long millis)
      implements SnapshotOperation, NamespaceOperation {}

  /** Sets a schedule that locks its snapshots, and is itself locked for at least this long. */
  record LockSchedule(ClientCall call, FilePath directory, SnapshotSchedule schedule, long millis)
      implements SnapshotOperation, NamespaceOperation {}

  /**
   * Sets or replaces a directory's schedule, from feature level 4.
   *
   * @param lockMillis as in {@link LockSchedule}
   * @param maxSnapshots the leader's limit, from which the limits on schedules follow
   */
  record ChangeSchedule(
      ClientCall call,
      FilePath directory,
      SnapshotTiers tiers,
      OptionalLong lockMillis,
      Mode mode,
      int maxSnapshots)
      implements SnapshotOperation, NamespaceOperation {
    /** How it treats an earlier schedule. */
    public enum Mode {
      /** Existing snapshots expire no sooner than before. */
      REPLACE,
      /** Existing snapshots expire by the new tiers. */
      SHORTEN,
      /** Like {@link #REPLACE}, but must not drop one of several tiers. */
      UNAWARE_OF_TIERS
    }
  }

  /** Records the directory's present path as the one that its locked schedule is to protect. */
  record AcknowledgeScheduleMove(ClientCall call, FilePath directory)
      implements SnapshotOperation, NamespaceOperation {}

  /**
   * Records a reading of the clock by which the locks of snapshots start and end.
   *
   * @param readAfter the last ordinal that the leader had applied when it took the reading
   */
  record AdvanceLockClock(long term, long readingMillis, long readAfter)
      implements SnapshotOperation {}

  /** Marks a snapshot for purging. */
  record DeleteSnapshot(ClientCall call, FilePath snapshot, long wallMillis)
      implements SnapshotOperation, NamespaceOperation {}

  record RenameSnapshot(ClientCall call, FilePath snapshot, String name, long wallMillis)
      implements SnapshotOperation, NamespaceOperation {}

  /**
   * Reserves the ordinal, for a writer's session, as the handle of a copy of a shared chunk; or for
   * a chunkserver's session, as that of a parity chunk.
   */
  record ReserveCopy(SessionId session, List<Placement> placements) implements SnapshotOperation {
    public ReserveCopy {
      placements = List.copyOf(placements);
    }
  }

  /** Ends the reservation of a copy, so that its replicas are deleted. */
  record AbandonCopy(ChunkHandle copy) implements SnapshotOperation {}

  /**
   * Gives a file its own copy of a chunk that it must not change.
   *
   * @param seal the source's seal when it was copied
   * @param servers those of the reservation that have stored the copy
   * @param anywhere whether servers that do not hold the source count too
   */
  record ReplaceChunk(
      FileId file,
      int index,
      ChunkHandle source,
      ChunkSeal seal,
      ChunkHandle copy,
      List<ServerId> servers,
      boolean anywhere)
      implements SnapshotOperation {
    /** How the message ends if too few of the servers may keep the copy. */
    public static final String TOO_FEW_REPLICAS = "its copy has too few replicas";

    public ReplaceChunk {
      servers = List.copyOf(servers);
    }
  }

  // ---------------------------------------------------------------- erasure coding

  /** A change of policies or stripes (protocol, section 17). */
  sealed interface StripeOperation extends Operation {}

  /** Sets a directory's policy, or removes it. */
  record SetErasurePolicy(FilePath directory, Optional<ErasurePolicy> policy)
      implements StripeOperation {}

  /**
   * Adds stored parity, and drops all other replicas of the data chunks.
   *
   * @param replicas one for each member, data first
   */
  record AddStripe(long term, ErasureScheme scheme, List<Replica> replicas)
      implements StripeOperation {
    public AddStripe {
      replicas = List.copyOf(replicas);
    }

    /** A verified and synced replica. */
    public record Replica(ChunkHandle chunk, ChunkSeal seal, Member member) {}
  }

  /** Gives a stripe's data chunks their files' replication factors again. */
  record DissolveStripe(ChunkHandle stripe) implements StripeOperation {}

  /** Frees the parity and the deleted data of a stripe that no file relies on. */
  record RemoveStripe(ChunkHandle stripe) implements StripeOperation {}

  // ---------------------------------------------------------------- cache sessions

  /**
   * Records a client that may hold cache leases. The session id is the ordinal.
   *
   * @param delegates whether the leases are delegations, for which it reserves inode ids
   */
  record OpenCacheSession(
      long term,
      ClientId client,
      String name,
      long ttlNanos,
      Optional<Identity> creator,
      boolean delegates)
      implements Operation {}

  /** Ends the exclusive openings of these files, if they are still marked as expired. */
  record EndExpiredOpenings(List<FileId> files) implements Operation {
    public EndExpiredOpenings {
      files = List.copyOf(files);
    }
  }

  /**
   * Reserves room in the quotas of a delegated directory, or releases it.
   *
   * @param atLeast empty to release. An allowance never shrinks, because its holder may not learn
   *     of that.
   */
  record SetAllowance(SessionId session, FilePath directory, Optional<Delegating.Allowance> atLeast)
      implements Operation {}

  /**
   * Removes cache sessions that were closed or have expired. Unknown ones are skipped.
   *
   * @param expiresOpenings marks the exclusive openings of a client as expired if it loses its last
   *     delegation session
   */
  record EndCacheSessions(List<SessionId> sessions, boolean expiresOpenings) implements Operation {

    public EndCacheSessions {
      sessions = List.copyOf(sessions);
    }
  }

  // ---------------------------------------------------------------- locks

  /** Opens a lock session whose id is the ordinal. */
  record OpenLockSession(
      String owner,
      long ttlNanos,
      boolean detached,
      Optional<Identity> creator,
      Optional<ClientKey> client)
      implements Operation {}

  /** Applies the changes in order, then grants each free lock with the ordinal as its token. */
  record UpdateLocks(long term, List<LockUpdate> updates, long wallMillis) implements Operation {
    public UpdateLocks {
      updates = List.copyOf(updates);
    }
  }

  // ---------------------------------------------------------------- identities

  /** Revokes a name, or undoes that. */
  record SetRevoked(String name, boolean revoked, long wallMillis) implements Operation {}

  // ---------------------------------------------------------------- evicting clients

  /** Denies a client new sessions, and its changes once it has no delegation session. */
  record BeginEviction(ClientKey client) implements Operation {}

  /** Records that an evicted client's writes are fenced. Rejected while it has a session. */
  record FinishEviction(ClientKey client) implements Operation {}

  // ---------------------------------------------------------------- ordering

  /**
   * Stores the leader's refusal as the result of a request, so that no other attempt of it is
   * applied once the cause has gone.
   */
  record RefuseRequest(ClientCall call, OperationResult.Rejected result)
      implements NamespaceOperation {}

  /** Changes nothing. Once it is applied, the state includes every earlier entry. */
  record Barrier() implements Operation {}
}
