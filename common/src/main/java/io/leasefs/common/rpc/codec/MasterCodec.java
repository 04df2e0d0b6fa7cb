package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.each;
import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.DiskTotals;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.Problem;
import io.leasefs.common.api.Tolerance;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.RetainedBytes;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.proto.v1.AddedChunkProto;
import io.leasefs.proto.v1.ChunkStatusProto;
import io.leasefs.proto.v1.ClusterStatusProto;
import io.leasefs.proto.v1.CreateRequest;
import io.leasefs.proto.v1.DiskTotalsProto;
import io.leasefs.proto.v1.FindingProto;
import io.leasefs.proto.v1.GreetingProto;
import io.leasefs.proto.v1.KnownReplicaProto;
import io.leasefs.proto.v1.LeaseStatusProto;
import io.leasefs.proto.v1.NodeStateProto;
import io.leasefs.proto.v1.NodeStatusProto;
import io.leasefs.proto.v1.OpenChunkProto;
import io.leasefs.proto.v1.OpenFileProto;
import io.leasefs.proto.v1.PendingChangeProto;
import io.leasefs.proto.v1.ProblemProto;
import io.leasefs.proto.v1.QuarantineReasonProto;
import io.leasefs.proto.v1.QuarantinedCopyProto;
import io.leasefs.proto.v1.QuotaUsageProto;
import io.leasefs.proto.v1.RetainedBytesProto;
import io.leasefs.proto.v1.SetAttributesRequest;
import io.leasefs.proto.v1.SeverityProto;
import io.leasefs.proto.v1.ToleranceProto;
import io.leasefs.proto.v1.TrashedProto;
import io.leasefs.proto.v1.UsageProto;
import io.leasefs.proto.v1.WaitProto;
import java.util.Optional;
import java.util.stream.Stream;

/** Converts the messages that clients and operators exchange with the master. */
public final class MasterCodec {
  private static final EnumTable<AdminApi.NodeState, NodeStateProto> NODE_STATE =
      new EnumTable<>(AdminApi.NodeState.class, NodeStateProto.class, "NODE_STATE_");
  private static final EnumTable<AdminApi.Severity, SeverityProto> SEVERITY =
      new EnumTable<>(AdminApi.Severity.class, SeverityProto.class, "SEVERITY_");
  private static final EnumTable<AdminApi.QuarantineReason, QuarantineReasonProto> QUARANTINE =
      new EnumTable<>(
          AdminApi.QuarantineReason.class, QuarantineReasonProto.class, "QUARANTINE_REASON_");

  private MasterCodec() {}

  public static GreetingProto toProto(MasterApi.Greeting value) {
    return GreetingProto.newBuilder()
        .setClusterId(value.clusterId())
        .setVersion(value.version())
        .setLeader(value.leader().name())
        .setTerm(value.term())
        .setGeneration(value.generation())
        .setNewestForgetting(value.newestForgetting())
        .setLeaseTtlNanos(value.leaseTtlNanos())
        .setChunkBytes(value.chunkBytes())
        .setReplication(value.replication())
        .setSmallFiles(value.smallFiles())
        .setFileDetails(value.fileDetails())
        .setClientRack(value.clientRack())
        .setFeatureLevel(value.featureLevel().number())
        .build();
  }

  public static MasterApi.Greeting toModel(GreetingProto value) {
    return new MasterApi.Greeting(
        value.getClusterId(),
        value.getVersion(),
        new ServerId(value.getLeader()),
        value.getTerm(),
        value.getGeneration(),
        value.getNewestForgetting(),
        value.getLeaseTtlNanos(),
        value.getChunkBytes(),
        value.getReplication(),
        value.getSmallFiles(),
        value.getFileDetails(),
        new FeatureLevel(value.getFeatureLevel()),
        value.getClientRack());
  }

  public static QuotaUsageProto toProto(QuotaUsage value) {
    QuotaUsageProto.Builder to =
        QuotaUsageProto.newBuilder()
            .setQuota(ProtoCodec.toProto(value.quota()))
            .setUsedBytes(value.usedBytes())
            .setUsedFiles(value.usedFiles());
    value
        .retained()
        .ifPresent(retained ->
            to.getRetainedBuilder()
                .setTrashBytes(retained.trashBytes())
                .setSnapshotBytes(retained.snapshotBytes())
                .setOpenBytes(retained.openBytes()));
    return to.build();
  }

  public static QuotaUsage toModel(QuotaUsageProto value) {
    RetainedBytesProto retained = value.getRetained();
    return new QuotaUsage(
        ProtoCodec.toModel(value.getQuota()),
        value.getUsedBytes(),
        value.getUsedFiles(),
        value.hasRetained()
            ? Optional.of(
                new RetainedBytes(
                    retained.getTrashBytes(), retained.getSnapshotBytes(), retained.getOpenBytes()))
            : Optional.empty());
  }

  /** The caller adds the request id. */
  public static CreateRequest.Builder toProto(MasterApi.CreateFile value) {
    var to = CreateRequest.newBuilder();
    value.choices().map(FileDefaultsCodec::toProto).ifPresent(to::setChoices);
    return to.setPath(value.path().text())
        .setParents(value.parents())
        .setReplication(value.replication())
        .setChunkBytes(value.chunkBytes())
        .setDurability(ProtoCodec.toProto(value.durability()))
        .setSyncOnClose(value.durability() == Durability.ON_CLOSE)
        .setMode(value.mode())
        .setFirstChunk(value.firstChunk());
  }

  public static MasterApi.CreateFile toModel(CreateRequest value) {
    return new MasterApi.CreateFile(
        new FilePath(value.getPath()),
        value.getParents(),
        value.getReplication(),
        value.getChunkBytes(),
        ProtoCodec.toModel(value.getDurability(), value.getSyncOnClose()),
        value.getMode(),
        value.getFirstChunk(),
        FileDefaultsCodec.toModel(value.hasChoices(), value.getChoices()));
  }

  public static OpenFileProto toProto(MasterApi.OpenFile value) {
    OpenFileProto.Builder builder =
        OpenFileProto.newBuilder()
            .setStatus(ProtoCodec.toProto(value.status()))
            .setSession(value.session().value())
            .setOpenNumber(value.openNumber());
    value.last().ifPresent(last -> builder.setLast(ProtoCodec.toProto(last)));
    value.birth().ifPresent(birth -> builder.setBirth(ProtoCodec.toProto(birth)));
    return builder.build();
  }

  public static MasterApi.OpenFile toModel(OpenFileProto value) {
    return new MasterApi.OpenFile(
        ProtoCodec.toModel(value.getStatus()),
        new SessionId(value.getSession()),
        value.getOpenNumber(),
        optional(value.hasLast(), value.getLast(), ProtoCodec::toModel),
        optional(value.hasBirth(), value.getBirth(), ProtoCodec::toModel));
  }

  public static AddedChunkProto toProto(MasterApi.AddedChunk value) {
    AddedChunkProto.Builder builder =
        AddedChunkProto.newBuilder().setLayout(ProtoCodec.toProto(value.layout()));
    value.birth().ifPresent(birth -> builder.setBirth(ProtoCodec.toProto(birth)));
    return builder.build();
  }

  public static MasterApi.AddedChunk toModel(AddedChunkProto value) {
    return new MasterApi.AddedChunk(
        ProtoCodec.toModel(value.getLayout()),
        optional(value.hasBirth(), value.getBirth(), ProtoCodec::toModel));
  }

  /** The caller adds the request id and the path. */
  public static SetAttributesRequest.Builder toProto(MasterApi.Attributes value) {
    SetAttributesRequest.Builder builder = SetAttributesRequest.newBuilder();
    value.replication().ifPresent(builder::setReplication);
    value.mode().ifPresent(builder::setMode);
    value.modifiedMillis().ifPresent(builder::setModifiedMillis);
    return builder;
  }

  public static MasterApi.Attributes toModel(SetAttributesRequest value) {
    return new MasterApi.Attributes(
        value.hasReplication() ? Optional.of(value.getReplication()) : Optional.empty(),
        value.hasMode() ? Optional.of(value.getMode()) : Optional.empty(),
        value.hasModifiedMillis() ? Optional.of(value.getModifiedMillis()) : Optional.empty());
  }

  public static TrashedProto toProto(MasterApi.Trashed value) {
    return TrashedProto.newBuilder()
        .setPath(value.path().text())
        .setId(value.id().value())
        .setFolder(value.folder())
        .setSymlink(value.symlink())
        .setDeletedMillis(value.deletedMillis())
        .setLengthBytes(value.lengthBytes())
        .build();
  }

  public static MasterApi.Trashed toModel(TrashedProto value) {
    return new MasterApi.Trashed(
        new FilePath(value.getPath()),
        new FileId(value.getId()),
        value.getFolder(),
        value.getDeletedMillis(),
        value.getLengthBytes(),
        value.getSymlink());
  }

  public static UsageProto toProto(MasterApi.Usage value) {
    return UsageProto.newBuilder()
        .setFiles(value.files())
        .setFolders(value.folders())
        .setLengthBytes(value.lengthBytes())
        .setStoredBytes(value.storedBytes())
        .setChunks(value.chunks())
        .addAllOpenChunks(each(value.openChunks(), MasterCodec::toProto))
        .setMoreOpenChunks(value.moreOpenChunks())
        .build();
  }

  public static MasterApi.Usage toModel(UsageProto value) {
    return new MasterApi.Usage(
        value.getFiles(),
        value.getFolders(),
        value.getLengthBytes(),
        value.getStoredBytes(),
        value.getChunks(),
        each(value.getOpenChunksList(), MasterCodec::toModel),
        value.getMoreOpenChunks());
  }

  public static OpenChunkProto toProto(MasterApi.OpenChunk value) {
    return OpenChunkProto.newBuilder()
        .setPath(value.path().text())
        .setFile(value.file().value())
        .setFileLengthBytes(value.fileLengthBytes())
        .setReplicas(value.replicas())
        .build();
  }

  public static MasterApi.OpenChunk toModel(OpenChunkProto value) {
    return new MasterApi.OpenChunk(
        new FilePath(value.getPath()),
        new FileId(value.getFile()),
        value.getFileLengthBytes(),
        value.getReplicas());
  }

  public static ClusterStatusProto toProto(AdminApi.ClusterStatus value) {
    ClusterStatusProto.Builder builder =
        ClusterStatusProto.newBuilder()
            .setClusterId(value.clusterId())
            .setVersion(value.version())
            .setLeader(value.leader().name())
            .setTerm(value.term())
            .setLogIndex(value.logIndex())
            .setUpMillis(value.upMillis())
            .setReportsIn(value.reportsIn())
            .setNodesLive(value.nodesLive())
            .setNodesDraining(value.nodesDraining())
            .setNodesDead(value.nodesDead())
            .setNodesInMaintenance(value.nodesInMaintenance())
            .addAllSlowNodes(each(value.slowNodes(), ServerId::name))
            .setCanFinalize(value.canFinalize())
            .setStripesWithoutRoom(value.stripesWithoutRoom())
            .setUsedBytes(value.usedBytes())
            .setTotalBytes(value.totalBytes())
            .setFiles(value.files())
            .setFolders(value.folders())
            .setChunks(value.chunks())
            .setReplicas(value.replicas())
            .setUnderReplicated(value.underReplicated())
            .setMisplacedChunks(value.misplaced().chunks())
            .setMisplacedStripes(value.misplaced().stripes())
            .setStale(value.stale())
            .setDamaged(value.damaged())
            .setUnavailable(value.unavailable())
            .setLeasesHeld(value.leasesHeld())
            .setTrashEntries(value.trashEntries())
            .setQuarantined(value.quarantined())
            .setNodesSilent(value.nodesSilent())
            .setLimitedByServers(value.limitedByServers())
            .setDisks(toProto(value.disks()))
            .setErasure(ErasureCodec.toProto(value.erasure()))
            .addAllLeaderProblems(each(value.leaderProblems(), MasterCodec::toProto));
    value.expiryMillis().ifPresent(builder::setExpiryMillis);
    value.featureLevel().ifPresent(level -> builder.setFeatureLevel(level.number()));
    value
        .tolerance()
        .ifPresent(known ->
            builder.setTolerance(
                ToleranceProto.newBuilder().setServers(known.servers()).setRacks(known.racks())));
    value
        .lastReassignment()
        .ifPresent(event -> builder.setLastReassignment(ProtoCodec.toProto(event)));
    return builder.build();
  }

  public static AdminApi.ClusterStatus toModel(ClusterStatusProto value) {
    return new AdminApi.ClusterStatus(
        value.getClusterId(),
        value.getVersion(),
        new ServerId(value.getLeader()),
        value.getTerm(),
        value.getLogIndex(),
        value.getUpMillis(),
        value.getReportsIn(),
        value.getNodesLive(),
        value.getNodesDraining(),
        value.getNodesDead(),
        value.getUsedBytes(),
        value.getTotalBytes(),
        value.getFiles(),
        value.getFolders(),
        value.getChunks(),
        value.getReplicas(),
        value.getUnderReplicated(),
        value.getStale(),
        value.getDamaged(),
        value.getUnavailable(),
        value.getLeasesHeld(),
        value.getTrashEntries(),
        optional(value.hasLastReassignment(), value.getLastReassignment(), ProtoCodec::toModel),
        value.getQuarantined(),
        value.getNodesSilent(),
        value.getLimitedByServers(),
        ErasureCodec.toModel(value.getErasure()),
        new AdminApi.Misplaced(value.getMisplacedChunks(), value.getMisplacedStripes()),
        value.hasTolerance()
            ? Optional.of(
                new Tolerance(value.getTolerance().getServers(), value.getTolerance().getRacks()))
            : Optional.empty(),
        each(value.getSlowNodesList(), ServerId::new),
        value.getNodesInMaintenance(),
        value.getCanFinalize(),
        value.getStripesWithoutRoom(),
        optional(value.hasFeatureLevel(), value.getFeatureLevel(), FeatureLevel::new),
        toModel(value.getDisks()),
        // A master of release 0.7 splits the problems into two lists.
        Stream.concat(value.getLeaderProblemsList().stream(), value.getNewerProblemsList().stream())
            .map(MasterCodec::toModel)
            .toList(),
        value.hasExpiryMillis() ? Optional.of(value.getExpiryMillis()) : Optional.empty());
  }

  private static ProblemProto toProto(Problem value) {
    return ProblemProto.newBuilder()
        .setKind(value.kind().text())
        .setSubject(value.subject())
        .setCause(value.cause())
        .setCommand(value.command())
        .build();
  }

  private static Problem toModel(ProblemProto value) {
    return new Problem(
        Problem.Kind.parse(value.getKind()),
        value.getSubject(),
        value.getCause(),
        value.getCommand());
  }

  private static DiskTotalsProto toProto(DiskTotals value) {
    return DiskTotalsProto.newBuilder()
        .setTotal(value.total())
        .setFailed(value.failed())
        .setUnresponsive(value.unresponsive())
        .setNeverScrubbed(value.neverScrubbed())
        .setOldestScrubSeconds(value.oldestScrubSeconds())
        .build();
  }

  private static DiskTotals toModel(DiskTotalsProto value) {
    return new DiskTotals(
        value.getTotal(),
        value.getFailed(),
        value.getUnresponsive(),
        value.getNeverScrubbed(),
        value.getOldestScrubSeconds());
  }

  public static NodeStatusProto toProto(AdminApi.NodeStatus value) {
    return NodeStatusProto.newBuilder()
        .setServer(value.server().name())
        .setState(NODE_STATE.toProto(value.state()))
        .setEndpoints(ProtoCodec.toProto(value.endpoints()))
        .setAddress(ProtoCodec.toProto(value.address()))
        .setRack(value.rack())
        .setSession(value.session().value())
        .setIncarnation(value.incarnation())
        .setSilentNanos(value.silentNanos())
        .setLeaseLeftNanos(value.leaseLeftNanos())
        .setMaintenanceLeftNanos(value.maintenanceLeftNanos())
        .setSlow(value.slow())
        .setLeases(value.leases())
        .setReplicas(value.replicas())
        .setFreeBytes(value.freeBytes())
        .setTotalBytes(value.totalBytes())
        .addAllDisks(each(value.disks(), DiskId::text))
        .addAllDiskReports(each(value.diskReports(), ClusterCodec::toProto))
        .setRelease(ProtoCodec.toProto(value.release()))
        .build();
  }

  public static AdminApi.NodeStatus toModel(NodeStatusProto value) {
    return new AdminApi.NodeStatus(
        new ServerId(value.getServer()),
        NODE_STATE.toModel(value.getState()),
        ProtoCodec.toModel(value.getEndpoints()),
        ProtoCodec.toModel(value.getAddress()),
        value.getRack(),
        new SessionId(value.getSession()),
        value.getIncarnation(),
        value.getSilentNanos(),
        value.getLeaseLeftNanos(),
        value.getLeases(),
        value.getReplicas(),
        value.getFreeBytes(),
        value.getTotalBytes(),
        each(value.getDisksList(), DiskId::new),
        value.getMaintenanceLeftNanos(),
        value.getSlow(),
        ProtoCodec.toModel(value.getRelease()),
        each(value.getDiskReportsList(), ClusterCodec::toModel));
  }

  public static LeaseStatusProto toProto(AdminApi.LeaseStatus value) {
    LeaseStatusProto.Builder builder =
        LeaseStatusProto.newBuilder()
            .setChunk(value.chunk().value())
            .setIndex(value.index())
            .setVersion(value.version())
            .setToken(value.token())
            .setHolder(value.holder().name())
            .setSession(value.session().value())
            .setGrantorLeftNanos(value.grantorLeftNanos())
            .setRevoked(value.revoked());
    value.path().ifPresent(path -> builder.setPath(path.text()));
    return builder.build();
  }

  public static AdminApi.LeaseStatus toModel(LeaseStatusProto value) {
    return new AdminApi.LeaseStatus(
        new ChunkHandle(value.getChunk()),
        optional(value.hasPath(), value.getPath(), FilePath::new),
        value.getIndex(),
        value.getVersion(),
        value.getToken(),
        new ServerId(value.getHolder()),
        new SessionId(value.getSession()),
        value.getGrantorLeftNanos(),
        value.getRevoked());
  }

  public static ChunkStatusProto toProto(AdminApi.ChunkStatus value) {
    ChunkStatusProto.Builder builder =
        ChunkStatusProto.newBuilder()
            .setLayout(ProtoCodec.toProto(value.layout()))
            .setFile(value.file().value())
            .setLastVersion(value.lastVersion())
            .setGoal(value.goal())
            .addAllReplicas(each(value.replicas(), MasterCodec::toProto));
    value.path().ifPresent(path -> builder.setPath(path.text()));
    value.scheme().ifPresent(scheme -> builder.setScheme(ErasureCodec.toProto(scheme)));
    value.pending().ifPresent(pending -> builder.setPending(toProto(pending)));
    value.lease().ifPresent(lease -> builder.setLease(toProto(lease)));
    return builder.build();
  }

  public static AdminApi.ChunkStatus toModel(ChunkStatusProto value) {
    return new AdminApi.ChunkStatus(
        ProtoCodec.toModel(value.getLayout()),
        new FileId(value.getFile()),
        optional(value.hasPath(), value.getPath(), FilePath::new),
        value.getLastVersion(),
        value.getGoal(),
        optional(value.hasPending(), value.getPending(), MasterCodec::toModel),
        optional(value.hasLease(), value.getLease(), MasterCodec::toModel),
        each(value.getReplicasList(), MasterCodec::toModel),
        optional(value.hasScheme(), value.getScheme(), ErasureCodec::toModel));
  }

  public static PendingChangeProto toProto(AdminApi.PendingChange value) {
    PendingChangeProto.Builder builder =
        PendingChangeProto.newBuilder()
            .setVersion(value.version())
            .setStep(value.step())
            .setReason(value.reason())
            .setForNanos(value.forNanos());
    value.seed().ifPresent(seed -> builder.setSeed(seed.name()));
    return builder.build();
  }

  public static AdminApi.PendingChange toModel(PendingChangeProto value) {
    return new AdminApi.PendingChange(
        value.getVersion(),
        value.getStep(),
        value.getReason(),
        optional(value.hasSeed(), value.getSeed(), ServerId::new),
        value.getForNanos());
  }

  public static KnownReplicaProto toProto(AdminApi.KnownReplica value) {
    return KnownReplicaProto.newBuilder()
        .setServer(value.server().name())
        .setReplica(value.replica().value())
        .setMember(value.member())
        .setState(ClusterCodec.REPLICA_STATE.toProto(value.state()))
        .setVersion(value.version())
        .setLengthBytes(value.lengthBytes())
        .build();
  }

  public static AdminApi.KnownReplica toModel(KnownReplicaProto value) {
    return new AdminApi.KnownReplica(
        new ServerId(value.getServer()),
        new ReplicaId(value.getReplica()),
        value.getMember(),
        ClusterCodec.REPLICA_STATE.toModel(value.getState()),
        value.getVersion(),
        value.getLengthBytes());
  }

  public static WaitProto toProto(AdminApi.Wait value) {
    WaitProto.Builder builder =
        WaitProto.newBuilder()
            .setChunk(value.chunk().value())
            .setWhat(value.what())
            .setUntilNanos(value.untilNanos());
    value.holder().ifPresent(holder -> builder.setHolder(holder.name()));
    return builder.build();
  }

  public static AdminApi.Wait toModel(WaitProto value) {
    return new AdminApi.Wait(
        new ChunkHandle(value.getChunk()),
        value.getWhat(),
        optional(value.hasHolder(), value.getHolder(), ServerId::new),
        value.getUntilNanos());
  }

  public static FindingProto toProto(AdminApi.Finding value) {
    FindingProto.Builder builder =
        FindingProto.newBuilder()
            .setPath(value.path().text())
            .setSeverity(SEVERITY.toProto(value.severity()))
            .setWhat(value.what());
    value.chunk().ifPresent(chunk -> builder.setChunk(chunk.value()));
    return builder.build();
  }

  public static AdminApi.Finding toModel(FindingProto value) {
    return new AdminApi.Finding(
        new FilePath(value.getPath()),
        optional(value.hasChunk(), value.getChunk(), ChunkHandle::new),
        SEVERITY.toModel(value.getSeverity()),
        value.getWhat());
  }

  public static QuarantinedCopyProto toProto(AdminApi.QuarantinedCopy value) {
    return QuarantinedCopyProto.newBuilder()
        .setServer(value.name().server().name())
        .setChunk(value.name().chunk().value())
        .setReplica(value.replica().value())
        .setFile(value.file().value())
        .setState(ClusterCodec.REPLICA_STATE.toProto(value.state()))
        .setVersion(value.version())
        .setLengthBytes(value.lengthBytes())
        .setReason(QUARANTINE.toProto(value.reason()))
        .setLeftNanos(value.leftNanos())
        .build();
  }

  public static AdminApi.QuarantinedCopy toModel(QuarantinedCopyProto value) {
    return new AdminApi.QuarantinedCopy(
        new AdminApi.CopyName(new ServerId(value.getServer()), new ChunkHandle(value.getChunk())),
        new ReplicaId(value.getReplica()),
        new FileId(value.getFile()),
        ClusterCodec.REPLICA_STATE.toModel(value.getState()),
        value.getVersion(),
        value.getLengthBytes(),
        QUARANTINE.toModel(value.getReason()),
        value.getLeftNanos());
  }
}
