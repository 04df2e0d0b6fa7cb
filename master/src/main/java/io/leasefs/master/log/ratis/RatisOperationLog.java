package io.leasefs.master.log.ratis;

import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Role;
import io.leasefs.master.log.BarrierBatch;
import io.leasefs.master.log.Effects;
import io.leasefs.master.log.GroupCommit;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.server.threads.TimerThread;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.io.grpc.LoadBalancerRegistry;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A master's log, implemented with Ratis. Operations go directly to the local server in call order,
 * without a network client. Every entry is fsynced before it commits, and one fsync covers many
 * operations.
 */
public final class RatisOperationLog implements OperationLog {
  private static final Logger logger = LoggerFactory.getLogger(RatisOperationLog.class);
  static final RaftGroupId GROUP =
      RaftGroupId.valueOf(
          UUID.nameUUIDFromBytes("leasefs-masters".getBytes(StandardCharsets.UTF_8)));

  private final ReplicatedState state;
  private final RaftPeerId self;
  private final RaftServer raft;
  private final RaftServer.Division division;
  private final RaftClientAsynchronousProtocol requests;
  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();
  private final BarrierBatch barriers = new BarrierBatch(this::confirmLeadership);
  private final TimerThread timer = new TimerThread("group-commit");
  private final GroupCommit batches = new GroupCommit(this::send, System::nanoTime, timer);
  private final LogStateMachine machine;
  private final Roles roles;
  private final LocalMember member;
  private final MasterGroup group;

  /**
   * Opens the log and starts replaying it into the state. Returns before the replay ends and before
   * there is a leader; see {@link #onRole}. Throws CORRUPT if the log or checkpoint is corrupt.
   * Without a log, waits for its peers first.
   */
  public static RatisOperationLog open(
      RatisSettings settings, ReplicatedState state, FatalListener fatal) {
    return open(settings, Founding.ALLOWED, Optional.empty(), state, fatal);
  }

  /**
   * Opens the log likewise, but begins a new group only if {@code founding} allows it.
   *
   * @param cluster the cluster to which the data directory belongs, if it is marked with one
   */
  public static RatisOperationLog open(
      RatisSettings settings,
      Founding founding,
      Optional<String> cluster,
      ReplicatedState state,
      FatalListener fatal) {
    // gRPC would read these from its jar at the first connection, when an upgrade may have removed
    // it.
    var _ = LoadBalancerRegistry.getDefaultRegistry();
    var _ = NameResolverRegistry.getDefaultRegistry();
    Roles roles = new Roles(settings.self());
    CheckpointReceiver receiver = new CheckpointReceiver(LogDirectory.staging(settings.folder()));
    LogStateMachine machine = new LogStateMachine(state, settings, receiver, fatal, roles);
    RaftServer raft = null;
    try {
      boolean formatted = LogDirectory.hasLog(settings.folder());
      Files.createDirectories(settings.folder());
      boolean hasLog = StartupChecks.checkComplete(settings);
      Bootstrap bootstrap = Bootstrap.decide(settings, hasLog, founding);
      // Ratis would refuse other founders than those of an earlier start, or use those instead of
      // none.
      Files.deleteIfExists(LogDirectory.initialMembers(settings.folder()));
      PeerService service =
          new PeerService(
              settings.self(),
              _ -> PeerStatus.starting(settings.self(), PeerStatus.Phase.STARTING, hasLog));
      Parameters parameters = new Parameters();
      ElectionTimer electionTimer = new ElectionTimer(settings.electionTimeout(), new Random());
      RaftTransport.configure(parameters, electionTimer, new ClusterStamp(state, cluster));
      RaftTls.configure(parameters, settings.tls());
      GrpcConfigKeys.Server.setServicesCustomizer(
          parameters,
          (server, _) ->
              service
                  .addTo(RaftTls.server(server, settings.tls()))
                  .intercept(new AppendReadAhead())
                  .intercept(receiver)
                  .intercept(new RevokedPeers(state)));
      raft =
          RaftServer.newBuilder()
              .setServerId(RaftPeerId.valueOf(settings.self().name()))
              .setGroup(RaftGroup.valueOf(GROUP, LocalMember.raftPeers(bootstrap.founders())))
              .setParameters(parameters)
              .setProperties(properties(settings))
              .setStateMachine(machine)
              .setOption(
                  formatted ? RaftStorage.StartupOption.RECOVER : RaftStorage.StartupOption.FORMAT)
              .build();
      // Ratis keeps the first address it sees, and a former single master has logged port 0.
      raft.getServerRpc().addRaftPeers(LocalMember.raftPeers(bootstrap.addresses()));
      raft.start();
      LocalMember member =
          new LocalMember(
              settings.self(),
              raft.getDivision(GROUP),
              state,
              bootstrap.rejoining(),
              settings.tls());
      if (!bootstrap.rejoining()) {
        StartupChecks.checkPeers(settings, member.addresses());
      }
      service.answerFrom(member::status);
      return new RatisOperationLog(
          settings, member, bootstrap, state, raft, machine, roles, electionTimer);
    } catch (IOException | RuntimeException e) {
      if (raft != null) {
        closeQuietly(raft);
      }
      throw StartupChecks.refusal(settings, e);
    }
  }

  /**
   * Repairs a torn append or an interrupted checkpoint installation. Call it before {@link #open},
   * with exclusive use of the directory. Throws CORRUPT, having changed nothing, if more than that
   * is missing.
   */
  public static void recover(RatisSettings settings) {
    try {
      InterruptedInstallation.restoreCheckpoints(settings.folder());
      StartupChecks.checkComplete(settings);
      InterruptedInstallation.deleteSupersededLog(settings.folder());
    } catch (LeaseFsException | IOException | UncheckedIOException e) {
      throw StartupChecks.refusal(settings, e);
    }
    try {
      TornTail.cut(settings.folder());
    } catch (IOException e) {
      throw StartupChecks.refusal(settings, e);
    } catch (LeaseFsException e) {
      throw new LeaseFsException(
          e.code(), String.valueOf(e.getMessage()), StartupChecks.repairHint(settings), e);
    }
  }

  private RatisOperationLog(
      RatisSettings settings,
      LocalMember member,
      Bootstrap bootstrap,
      ReplicatedState state,
      RaftServer raft,
      LogStateMachine machine,
      Roles roles,
      ElectionTimer electionTimer)
      throws IOException {
    this.state = state;
    this.member = member;
    this.self = member.division.getId();
    this.raft = raft;
    this.division = raft.getDivision(GROUP);
    // Ratis' proxy would pass requests to a thread pool, which reorders them.
    if (!(division instanceof RaftClientAsynchronousProtocol direct)) {
      throw new IllegalStateException(
          "this Ratis version does not accept direct requests: " + division);
    }
    this.requests = direct;
    this.roles = roles;
    this.machine = machine;
    machine.failIfStopped();
    roles.start(division.getInfo());
    this.group =
        new MasterGroup(
            member,
            bootstrap.addresses(),
            settings.quorumTimeout(),
            electionTimer,
            this::barrier,
            machine.getStateMachineStorage(),
            () -> append(new Operation.Barrier()).thenCompose(_ -> machine.requestCheckpoint()));
  }

  // ---------------------------------------------------------------- settings

  static RaftProperties properties(RatisSettings settings) {
    RaftProperties to = new RaftProperties();
    RaftConfigKeys.Rpc.setType(to, new RaftTransport());
    // It can lose acknowledged entries; see FollowerRequests.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(to, false);
    ServerAddress here = settings.listen();
    GrpcConfigKeys.Server.setHost(to, here.host());
    GrpcConfigKeys.Server.setPort(to, here.port());
    RaftServerConfigKeys.setStorageDir(to, List.of(settings.folder().toFile()));
    RaftServerConfigKeys.setStorageFreeSpaceMin(to, SizeInBytes.valueOf("1MB"));
    RaftServerConfigKeys.Log.setSegmentSizeMax(to, SizeInBytes.valueOf("4MB"));
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(to, 1);
    // Logging the commit index costs a second entry and fsync per commit. A new leader's first
    // entry establishes it anyway.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(to, false);
    RaftServerConfigKeys.Log.setPreallocatedSize(
        to, SizeInBytes.valueOf(Preallocation.PIECE_BYTES));
    RaftServerConfigKeys.Log.setPurgeGap(to, 1);
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        to, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
    // Ratis would take snapshots on the thread that applies entries; see Checkpointer.
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(to, false);
    // The replicated state deduplicates retries itself, for as long as the protocol requires.
    RaftServerConfigKeys.RetryCache.setExpiryTime(to, seconds(1));
    // A long pause of this process may cost it the leadership, but must not shut Ratis down.
    RaftServerConfigKeys.setCloseThreshold(to, TimeDuration.valueOf(365, TimeUnit.DAYS));
    // A follower refuses pre-votes for this long after it has heard from the leader.
    RaftServerConfigKeys.Rpc.setTimeoutMin(to, millis(settings.electionTimeout().toMillis()));
    // Elections and LeaderWatchdog react to failures, so Ratis' own limits can suit slow machines:
    // the wait for votes, for a reply, and the pause of this process that ends its leadership.
    TimeDuration longest = millis(2 * settings.quorumTimeout().toMillis());
    RaftServerConfigKeys.Rpc.setTimeoutMax(to, longest);
    RaftServerConfigKeys.Rpc.setRequestTimeout(to, longest);
    if (settings.isAlone()) {
      RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(to, millis(10));
      RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(to, millis(20));
    } else {
      RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(to, longest);
    }
    // The default backs off to 5 s, during which a restarted follower hears nothing.
    to.set(
        RaftServerConfigKeys.Log.Appender.RETRY_POLICY_KEY,
        "10ms,3, 150ms," + Integer.MAX_VALUE / 2);
    // Ratis would leave 1 ms between two messages to a follower. GroupCommit batches already.
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(to, TimeDuration.ZERO);
    RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(to, SizeInBytes.valueOf("1MB"));
    RaftServerConfigKeys.setStagingTimeout(to, seconds(30));
    return to;
  }

  private static TimeDuration seconds(long count) {
    return TimeDuration.valueOf(count, TimeUnit.SECONDS);
  }

  private static TimeDuration millis(long count) {
    return TimeDuration.valueOf(count, TimeUnit.MILLISECONDS);
  }

  private static void closeQuietly(RaftServer raft) {
    try {
      raft.close();
    } catch (IOException e) {
      logger.warn("closing the log failed", e);
    }
  }

  // ---------------------------------------------------------------- appending

  @Override
  public CompletableFuture<Committed> append(Operation operation) {
    return submit(OperationCodec.encode(operation));
  }

  CompletableFuture<Committed> submit(byte[] operation) {
    return batches.append(operation);
  }

  private void send(GroupCommit.Batch batch) {
    Submission submission = new Submission(batch);
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(self)
            .setGroupId(GROUP)
            .setCallId(calls.incrementAndGet())
            .setMessage(submission)
            .setType(RaftClientRequest.writeRequestType())
            .build();
    try {
      var _ =
          requests
              .submitClientRequestAsync(request)
              .whenComplete((reply, failure) -> finish(submission, reply, failure));
    } catch (IOException | RuntimeException e) {
      finish(submission, null, e);
    }
  }

  /**
   * Reports failures only; the apply thread has already delivered the results of an applied entry.
   */
  private void finish(
      Submission submission, @Nullable RaftClientReply reply, @Nullable Throwable failure) {
    Throwable cause = failure != null ? failure : reply == null ? null : reply.getException();
    if (submission.batch.isDone()) {
      return;
    }
    submission.batch.fail(explain(submission, cause == null ? null : Causes.unwrap(cause)));
  }

  private LeaseFsException explain(Submission submission, @Nullable Throwable cause) {
    String why = cause == null ? "the log gave no result" : String.valueOf(cause.getMessage());
    if (submission.mayBeInLog()) {
      return new LeaseFsException(
          ErrorCode.OUTCOME_UNKNOWN, "the entry may still be applied: " + why, null, cause);
    }
    if (cause instanceof NotLeaderException notLeader) {
      RaftPeer leader = notLeader.getSuggestedLeader();
      String hint =
          leader == null || leader.getId().equals(self) ? null : leader.getId().toString();
      return new LeaseFsException(
          ErrorCode.NOT_LEADER, "this master is not the leader", hint, cause);
    }
    if (cause instanceof LeaderNotReadyException) {
      return new LeaseFsException(
          ErrorCode.STARTING, "this master is the leader but is not ready yet", null, cause);
    }
    if (cause instanceof ResourceUnavailableException) {
      return new LeaseFsException(
          ErrorCode.BUSY, "too many entries are waiting for the log", null, cause);
    }
    return new LeaseFsException(
        ErrorCode.NOT_LEADER, "the log is not accepting entries: " + why, null, cause);
  }

  @Override
  public CompletableFuture<Committed> barrier() {
    return barriers.barrier();
  }

  /** Results are returned only after they are applied, so a confirmed leader's state is current. */
  private CompletableFuture<Committed> confirmLeadership() {
    return group
        .confirmLeadership()
        .thenApply(term ->
            new Committed(
                state.lastApplied(),
                term,
                new OperationResult.Applied(OperationResult.Done.DONE),
                Effects.NONE));
  }

  public MasterGroup group() {
    return group;
  }

  // ---------------------------------------------------------------- status

  @Override
  public Role role() {
    return roles.role();
  }

  @Override
  public void onRole(RoleListener listener) {
    roles.listen(listener);
  }

  @Override
  public boolean alone() {
    return member.isAlone();
  }

  @Override
  public Map<ServerId, Optional<Release>> peerReleases() {
    return group.peers().releases();
  }

  @Override
  public Map<ServerId, Long> peerWallMillis() {
    return group.peers().wallMillis();
  }

  @Override
  public Map<ServerId, Long> lastPeerWallMillis() {
    return group.peers().lastWallMillis();
  }

  @Override
  public long lastApplied() {
    return state.lastApplied();
  }

  @Override
  public void close() {
    batches.stopWaiting();
    timer.close();
    machine.expectStop();
    group.close();
    closeQuietly(raft);
  }

  RaftServer.Division division() {
    return division;
  }

  /** Converts a Raft peer id to a server id. */
  static Optional<ServerId> server(@Nullable RaftPeerId peer) {
    return peer == null || peer.toString().isEmpty()
        ? Optional.empty()
        : Optional.of(new ServerId(peer.toString()));
  }
}
