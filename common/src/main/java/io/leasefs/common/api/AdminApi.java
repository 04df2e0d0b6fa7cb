package io.leasefs.common.api;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.proto.v1.CountSpaceRequest;
import io.leasefs.proto.v1.CountSpaceResponse;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.proto.v1.EvictClientResponse;
import io.leasefs.proto.v1.FileHoldersResponse;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.GetClientResponse;
import io.leasefs.proto.v1.ListClientsRequest;
import io.leasefs.proto.v1.ListClientsResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The master's interface for operators: cluster status and administrative commands. */
public interface AdminApi {
  /** Seven days. */
  long MAX_MAINTENANCE_MILLIS = 7 * 86_400_000L;

  /** How long {@link #checkStop} may take to visit the servers' replicas. */
  long CHECK_STOP_WAIT_NANOS = 120_000_000_000L;

  CompletableFuture<ClusterStatus> status();

  /** Administration of the masters themselves. */
  MastersApi masters();

  /** The caller's identity, and revocation. */
  IdentityApi identities();

  /** The replicated chunks and the stripes that depend on one rack although they need not. */
  record Misplaced(long chunks, long stripes) {
    public static final Misplaced NONE = new Misplaced(0, 0);
  }

  /**
   * A summary of the cluster.
   *
   * @param nodesLive excludes silent servers
   * @param underReplicated chunks that lack a replica although a server is available for it
   * @param limitedByServers chunks whose replication factor exceeds the number of servers
   * @param tolerance empty while the master is still counting, and from an older one
   * @param canFinalize whether {@link #finalizeUpgrade} would raise the feature level
   * @param stripesWithoutRoom stripes that stay coded until their replicas have room
   * @param leaderProblems those that the other fields do not show; {@link ClusterHealth} has all
   * @param expiryMillis the Unix time that the servers' clocks have certainly reached; 0 until the
   *     leader has compared them, and empty only from a master before 0.7
   */
  record ClusterStatus(
      String clusterId,
      String version,
      ServerId leader,
      long term,
      long logIndex,
      long upMillis,
      boolean reportsIn,
      int nodesLive,
      int nodesDraining,
      int nodesDead,
      long usedBytes,
      long totalBytes,
      long files,
      long folders,
      long chunks,
      long replicas,
      long underReplicated,
      long stale,
      long damaged,
      long unavailable,
      long leasesHeld,
      long trashEntries,
      Optional<ClusterEvent> lastReassignment,
      long quarantined,
      int nodesSilent,
      long limitedByServers,
      Erasure.Totals erasure,
      Misplaced misplaced,
      Optional<Tolerance> tolerance,
      List<ServerId> slowNodes,
      int nodesInMaintenance,
      boolean canFinalize,
      long stripesWithoutRoom,
      Optional<FeatureLevel> featureLevel,
      DiskTotals disks,
      List<Problem> leaderProblems,
      Optional<Long> expiryMillis) {

    /** The time by which a client with this wall clock may delete things for their age. */
    public long timeForExpiry(long wallMillis) {
      return Math.min(wallMillis, expiryMillis.orElse(wallMillis));
    }

    /** The same as {@link #folders}. */
    public long directories() {
      return folders;
    }
  }

  CompletableFuture<List<NodeStatus>> nodes();

  /** The capacity of the live chunkservers. A disk that servers share counts for each. */
  record Space(long totalBytes, long freeBytes) {
    public static Space of(List<NodeStatus> nodes) {
      List<NodeStatus> live =
          nodes.stream().filter(node -> node.state() == NodeState.LIVE).toList();
      return new Space(
          live.stream().mapToLong(NodeStatus::totalBytes).sum(),
          live.stream().mapToLong(NodeStatus::freeBytes).sum());
    }
  }

  /** Unlike {@link #nodes}, this is cheap enough for every client of a large cluster to ask. */
  CompletableFuture<Space> space();

  /** One page of what the chunks store for a directory, as far as the caller may list it. */
  @Internal
  CompletableFuture<CountSpaceResponse> countSpace(CountSpaceRequest request);

  /** One page of the clients. A user gets only that user's. */
  @Internal
  CompletableFuture<ListClientsResponse> listClients(ListClientsRequest query);

  /** Begins to evict a client, unless that has begun, and reports the progress. */
  @Internal
  CompletableFuture<EvictClientResponse> evictClient(EvictClientRequest request);

  /** One client and what it holds. Fails with NOT_FOUND if it is unknown, or another user's. */
  @Internal
  CompletableFuture<GetClientResponse> getClient(ClientKey client);

  /** Who writes, locks or has the delegation of a path. Needs the permissions of {@code stat}. */
  @Internal
  CompletableFuture<FileHoldersResponse> fileHolders(FilePath path);

  /** Which clients load the cluster. A user gets only that user's. */
  @Internal
  CompletableFuture<GetActivityResponse> activity(GetActivityRequest query);

  /** One chunkserver. */
  record NodeStatus(
      ServerId server,
      NodeState state,
      Endpoints endpoints,
      ServerAddress address,
      String rack,
      SessionId session,
      long incarnation,
      long silentNanos,
      long leaseLeftNanos,
      long leases,
      long replicas,
      long freeBytes,
      long totalBytes,
      List<DiskId> disks,
      long maintenanceLeftNanos,
      boolean slow,
      Release release,
      List<Heartbeat.DiskReport> diskReports) {}

  /** The state of a chunkserver as the master sees it. */
  enum NodeState {
    LIVE,
    SILENT,
    DRAINING,
    DRAINED,
    DEAD
  }

  /**
   * Moves a server's leases and replicas elsewhere and places no new ones on it. {@code undo}
   * returns it to service.
   */
  CompletableFuture<Void> drain(ServerId server, boolean undo);

  /**
   * Puts servers into maintenance for this long from now, at most {@link #MAX_MAINTENANCE_MILLIS};
   * zero ends it. Leases and new replicas avoid them. While they are down, their replicas are
   * replaced only where one more loss would lose data.
   */
  CompletableFuture<Void> setMaintenance(List<ServerId> servers, long durationMillis);

  /** Why stopping all these servers now could make data unreadable; empty if it cannot. */
  CompletableFuture<Optional<String>> checkStop(List<ServerId> servers);

  /** Removes a dead or drained server from the cluster. */
  CompletableFuture<Void> removeNode(ServerId server);

  /** Lists chunk leases, optionally only those of one server. */
  CompletableFuture<List<LeaseStatus>> leases(Optional<ServerId> server);

  /** Up to {@code limit} leases of chunks above {@code after}, ascending. */
  CompletableFuture<List<LeaseStatus>> leases(
      Optional<ServerId> server, ChunkHandle after, int limit);

  /**
   * Starts revoking a chunk's lease and granting it to another replica; {@link #chunk} shows the
   * result. Does nothing if the lease of this version has ended, so it is safe to retry.
   *
   * @param to the new primary; the master chooses if this is empty or that server fails
   */
  CompletableFuture<Void> moveLease(ChunkHandle chunk, long version, Optional<ServerId> to);

  /** One chunk lease as the grantor sees it. */
  record LeaseStatus(
      ChunkHandle chunk,
      Optional<FilePath> path,
      int index,
      long version,
      long token,
      ServerId holder,
      SessionId session,
      long grantorLeftNanos,
      boolean revoked) {}

  CompletableFuture<ChunkStatus> chunk(ChunkHandle chunk);

  /** The master's information about a chunk. */
  record ChunkStatus(
      ChunkLayout layout,
      FileId file,
      Optional<FilePath> path,
      long lastVersion,
      int goal,
      Optional<PendingChange> pending,
      Optional<LeaseStatus> lease,
      List<KnownReplica> replicas,
      Optional<ErasureScheme> scheme) {}

  /** A reconfiguration in progress. */
  record PendingChange(
      long version, String step, String reason, Optional<ServerId> seed, long forNanos) {}

  /** A replica as last reported by its server. */
  record KnownReplica(
      ServerId server,
      ReplicaId replica,
      boolean member,
      Heartbeat.ReplicaState state,
      long version,
      long lengthBytes) {}

  /**
   * Explains what blocks reads or writes of a chunk or the end of its file; empty if nothing does.
   */
  CompletableFuture<List<Wait>> why(ChunkHandle chunk);

  /**
   * One reason why a chunk is blocked.
   *
   * @param what a one-sentence description
   * @param holder the server being waited for
   * @param untilNanos the maximum remaining wait, or -1 if unknown
   */
  record Wait(ChunkHandle chunk, String what, Optional<ServerId> holder, long untilNanos) {}

  /**
   * The master's events numbered above {@code after}, oldest first. Waits up to {@code waitNanos}
   * if there are none.
   */
  CompletableFuture<List<ClusterEvent>> events(long after, int limit, long waitNanos);

  /** Checks the files below a path without changing anything. */
  CompletableFuture<List<Finding>> check(FilePath path, String after, int limit);

  /** A problem with a file or chunk. */
  record Finding(FilePath path, Optional<ChunkHandle> chunk, Severity severity, String what) {}

  enum Severity {
    /** Resolves automatically, such as under-replication or a reconfiguration in progress. */
    PENDING,
    DAMAGED,
    /** No valid replica is reachable. */
    UNAVAILABLE
  }

  /**
   * Resumes service with a log that lacks entries the chunkservers have seen, and returns the new
   * cluster generation. Identifiers from the missing entries are never reused, and replicas known
   * only to those entries are kept. Fails if no entries are missing, and with BUSY while leases
   * granted by them may still be valid.
   */
  CompletableFuture<Integer> raiseGeneration();

  /**
   * Raises the feature level to the highest that the leader supports, and returns it. Older
   * releases can then no longer run the cluster. Does nothing at that level; otherwise fails with
   * INVALID_ARGUMENT while a master or chunkserver is too old or unreachable.
   */
  CompletableFuture<FeatureLevel> finalizeUpgrade();

  /**
   * One page of the replicas that the log does not account for but that have not been deleted,
   * ordered by server and chunk.
   */
  CompletableFuture<List<QuarantinedCopy>> quarantined(Optional<CopyName> after, int limit);

  /** Identifies a replica by server and chunk. */
  record CopyName(ServerId server, ChunkHandle chunk) {}

  /**
   * A quarantined replica.
   *
   * @param file the file it belonged to
   * @param version the highest version that it has started or promised
   * @param leftNanos the time until it is deleted; -1 if only an operator can delete it
   */
  record QuarantinedCopy(
      CopyName name,
      ReplicaId replica,
      FileId file,
      Heartbeat.ReplicaState state,
      long version,
      long lengthBytes,
      QuarantineReason reason,
      long leftNanos) {}

  /** Why a replica is quarantined. */
  enum QuarantineReason {
    /** The chunk is from an earlier generation and is not in the log. The replica is kept. */
    LOST,
    /**
     * The replica has started or promised a higher version than the log had when the generation was
     * raised. It is kept.
     */
    AHEAD,
    /** The chunk is not in the log. The replica is deleted after a delay. */
    UNKNOWN
  }

  /** Schedules the deletion of a quarantined replica. */
  CompletableFuture<Void> deleteQuarantined(CopyName copy, ReplicaId replica);

  /**
   * Makes {@link #check} stop reporting that a restore from a backup may have mixed the files at or
   * below this path. Their content stays as it is.
   */
  CompletableFuture<Void> acceptMixedFiles(FilePath path);

  /** The clients whose cache leases a change of this path may have to wait for. */
  CompletableFuture<List<Caching.Holder>> cacheHolders(FilePath path);

  /**
   * Lists a page of what clients hold, in the order of names. Rows without a name are all in the
   * first page. A page with fewer than {@link ClientLease#PAGE} rows is the last.
   */
  CompletableFuture<List<ClientLease>> clientLeases(ClientLease.Kind kind, String after);

  /** The limit on repair, draining, rebalancing and erasure coding. */
  CompletableFuture<Copies.Rate> copyRate();

  /** Changes that limit, also for running copies. Empty returns to the master's setting. */
  CompletableFuture<Copies.Rate> setCopyRate(Optional<Long> bytesPerSecond);

  /** Starts, stops or reports on moving replicas from fuller to emptier chunkservers. */
  CompletableFuture<Rebalance.Report> rebalance(Rebalance.Request request);

  /**
   * Sets or removes a directory's erasure coding policy. Its files are converted in the background.
   */
  CompletableFuture<Void> setErasurePolicy(FilePath directory, Optional<ErasurePolicy> policy);

  /** The directories that have an erasure coding policy, by path. */
  CompletableFuture<List<Erasure.DirectoryPolicy>> erasurePolicies();
}
