package io.leasefs.common.rpc.codec;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static io.leasefs.common.rpc.codec.ProtoCodec.each;
import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.api.SessionChanges;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.proto.v1.CertaintyProto;
import io.leasefs.proto.v1.CloseCommandProto;
import io.leasefs.proto.v1.CommandProto;
import io.leasefs.proto.v1.CopyCommandProto;
import io.leasefs.proto.v1.DeleteCommandProto;
import io.leasefs.proto.v1.DiskDetailsProto;
import io.leasefs.proto.v1.DiskReportProto;
import io.leasefs.proto.v1.FailedMemberProto;
import io.leasefs.proto.v1.HeartbeatRequest;
import io.leasefs.proto.v1.HeartbeatResponse;
import io.leasefs.proto.v1.HeartbeatStatusProto;
import io.leasefs.proto.v1.HeldLeaseProto;
import io.leasefs.proto.v1.HeldLeasesProto;
import io.leasefs.proto.v1.LeaseNameProto;
import io.leasefs.proto.v1.MemberFailureProto;
import io.leasefs.proto.v1.MendCommandProto;
import io.leasefs.proto.v1.PermitAcknowledgementRequest;
import io.leasefs.proto.v1.ProbeTargetProto;
import io.leasefs.proto.v1.RecoverCommandProto;
import io.leasefs.proto.v1.RegisterRequest;
import io.leasefs.proto.v1.RegisterResponse;
import io.leasefs.proto.v1.ReplicaReportProto;
import io.leasefs.proto.v1.ReplicaStateProto;
import io.leasefs.proto.v1.SealAnswerProto;
import io.leasefs.proto.v1.SealCommandProto;
import io.leasefs.proto.v1.SessionChangesProto;
import io.leasefs.proto.v1.SettledCommandProto;
import io.leasefs.proto.v1.TargetProto;
import io.leasefs.proto.v1.VerifyAnswerProto;
import io.leasefs.proto.v1.VerifyCommandProto;
import io.leasefs.proto.v1.VersionStartedProto;
import java.util.Optional;

/** Converts registration and heartbeat messages. */
public final class ClusterCodec {
  private static final EnumTable<Heartbeat.Certainty, CertaintyProto> CERTAINTY =
      new EnumTable<>(Heartbeat.Certainty.class, CertaintyProto.class, "CERTAINTY_");
  static final EnumTable<Heartbeat.ReplicaState, ReplicaStateProto> REPLICA_STATE =
      new EnumTable<>(Heartbeat.ReplicaState.class, ReplicaStateProto.class, "REPLICA_STATE_");
  private static final EnumTable<Heartbeat.Status, HeartbeatStatusProto> STATUS =
      new EnumTable<>(Heartbeat.Status.class, HeartbeatStatusProto.class, "HEARTBEAT_STATUS_");

  private ClusterCodec() {}

  public static RegisterRequest toProto(Registration.Request value) {
    return RegisterRequest.newBuilder()
        .setClusterId(value.clusterId())
        .setServer(value.server().name())
        .setEndpoints(ProtoCodec.toProto(value.endpoints()))
        .setRack(value.rack())
        .setIncarnation(value.incarnation())
        .setNonce(value.nonce())
        .setLineage(ProtoCodec.toProto(value.lineage()))
        .setBootId(value.bootId())
        .setRelease(ProtoCodec.toProto(value.release()))
        .addAllDisks(each(value.disks(), DiskId::text))
        .setHighestTerm(value.highestTerm())
        .setHighestOrdinal(value.highestOrdinal())
        .build();
  }

  public static Registration.Request toModel(RegisterRequest value) {
    return new Registration.Request(
        value.getClusterId(),
        new ServerId(value.getServer()),
        ProtoCodec.toModel(value.getEndpoints()),
        value.getRack(),
        value.getIncarnation(),
        value.getNonce(),
        ProtoCodec.toModel(value.getLineage()),
        value.getBootId(),
        each(value.getDisksList(), DiskId::new),
        value.getHighestTerm(),
        value.getHighestOrdinal(),
        ProtoCodec.toModel(value.getRelease()));
  }

  public static RegisterResponse toProto(Registration.Response value) {
    return RegisterResponse.newBuilder()
        .setClusterId(value.clusterId())
        .setGeneration(value.generation())
        .setSession(value.session().value())
        .setTerm(value.term())
        .setTtlNanos(value.ttlNanos())
        .setHeartbeatNanos(value.heartbeatNanos())
        .setRpcTimeoutNanos(value.rpcTimeoutNanos())
        .setDriftPpm(value.driftPpm())
        .setReadingErrorNanos(value.readingErrorNanos())
        .setGuardNanos(value.guardNanos())
        .setStallNanos(value.stallNanos())
        .setNeedsPermits(value.needsPermits())
        .addAllTokenKeys(each(value.tokenKeys(), TokenCodec::toProto))
        .build();
  }

  public static Registration.Response toModel(RegisterResponse value) {
    return new Registration.Response(
        value.getClusterId(),
        value.getGeneration(),
        new SessionId(value.getSession()),
        value.getTerm(),
        value.getTtlNanos(),
        value.getHeartbeatNanos(),
        value.getRpcTimeoutNanos(),
        value.getDriftPpm(),
        value.getReadingErrorNanos(),
        value.getGuardNanos(),
        value.getStallNanos(),
        each(value.getTokenKeysList(), TokenCodec::toModel),
        value.getNeedsPermits());
  }

  public static PermitAcknowledgementRequest toProto(Acknowledgement value) {
    PermitAcknowledgementRequest.Builder builder =
        PermitAcknowledgementRequest.newBuilder().setChunk(value.chunk().value());
    value
        .writer()
        .ifPresent(by -> builder.setFile(by.file().value()).setSession(by.session().value()));
    return builder.build();
  }

  public static Acknowledgement toModel(PermitAcknowledgementRequest value) {
    return new Acknowledgement(
        new ChunkHandle(value.getChunk()),
        value.hasFile()
            ? Optional.of(
                new Acknowledgement.Writer(
                    new FileId(value.getFile()), new SessionId(value.getSession())))
            : Optional.empty());
  }

  public static HeartbeatRequest toProto(Heartbeat.Request value) {
    HeartbeatRequest.Builder builder =
        HeartbeatRequest.newBuilder()
            .setClusterId(value.clusterId())
            .setServer(value.server().name())
            .setIncarnation(value.incarnation())
            .setSequence(value.sequence())
            .setHighestTerm(value.highestTerm())
            .setSession(value.session().value())
            .setHeldDigest(value.heldDigest())
            .addAllReleased(each(value.released(), ClusterCodec::toProto))
            .addAllRevocationsAcknowledged(
                each(value.revocationsAcknowledged(), ClusterCodec::toProto))
            .addAllSealAnswers(each(value.sealAnswers(), ClusterCodec::toProto))
            .addAllVersionStarts(each(value.versionStarts(), ClusterCodec::toProto))
            .addAllFailedMembers(each(value.failedMembers(), ClusterCodec::toProto))
            .addAllReplicas(each(value.replicas(), ClusterCodec::toProto))
            .addAllReplicasGone(each(value.replicasGone(), ChunkHandle::value))
            .addAllDisks(each(value.disks(), ClusterCodec::toProto))
            .setOpenChunks(value.openChunks())
            .setPausesSeen(value.pausesSeen())
            .setHighestOrdinal(value.highestOrdinal())
            .setInventoryEpoch(value.inventoryEpoch())
            .setKnownDeadWatermark(value.knownDeadWatermark())
            .setAcceptsSessionChanges(true) // A master of release 0.7 needs it.
            .setCopies(CopiesCodec.toProto(value.copies()))
            .setStopping(value.stopping())
            .setWallMillis(value.observations().wallMillis())
            .addAllPeersReached(each(value.observations().reached(), ServerId::name))
            .addAllPeersNotReached(each(value.observations().notReached(), ServerId::name))
            .addAllVerifyAnswers(each(value.verifyAnswers(), ClusterCodec::toProto))
            .setRelease(ProtoCodec.toProto(value.release()));
    value.page().ifPresent(page -> builder.setPage(ReportPageCodec.toProto(page)));
    value
        .heldInFull()
        .ifPresent(held ->
            builder.setHeldInFull(
                HeldLeasesProto.newBuilder().addAllLeases(each(held, ClusterCodec::toProto))));
    return builder.build();
  }

  public static Heartbeat.Request toModel(HeartbeatRequest value) {
    return new Heartbeat.Request(
        value.getClusterId(),
        new ServerId(value.getServer()),
        value.getIncarnation(),
        value.getSequence(),
        value.getHighestTerm(),
        new SessionId(value.getSession()),
        value.getHeldDigest(),
        value.hasHeldInFull()
            ? Optional.of(each(value.getHeldInFull().getLeasesList(), ClusterCodec::toModel))
            : Optional.empty(),
        each(value.getReleasedList(), ClusterCodec::toModel),
        each(value.getRevocationsAcknowledgedList(), ClusterCodec::toModel),
        each(value.getSealAnswersList(), ClusterCodec::toModel),
        each(value.getVersionStartsList(), ClusterCodec::toModel),
        each(value.getFailedMembersList(), ClusterCodec::toModel),
        each(value.getReplicasList(), ClusterCodec::toModel),
        each(value.getReplicasGoneList(), ChunkHandle::new),
        each(value.getDisksList(), ClusterCodec::toModel),
        value.getOpenChunks(),
        value.getPausesSeen(),
        value.getHighestOrdinal(),
        value.getInventoryEpoch(),
        optional(value.hasPage(), value.getPage(), ReportPageCodec::toModel),
        value.getKnownDeadWatermark(),
        CopiesCodec.toModel(value.getCopies()),
        ProtoCodec.toModel(value.getRelease()),
        value.getStopping(),
        each(value.getVerifyAnswersList(), ClusterCodec::toModel),
        new Heartbeat.Observations(
            value.getWallMillis(),
            each(value.getPeersReachedList(), ServerId::new),
            each(value.getPeersNotReachedList(), ServerId::new)));
  }

  public static HeldLeaseProto toProto(Heartbeat.HeldLease value) {
    return HeldLeaseProto.newBuilder()
        .setChunk(value.chunk().value())
        .setVersion(value.version())
        .setToken(value.token())
        .build();
  }

  public static Heartbeat.HeldLease toModel(HeldLeaseProto value) {
    return new Heartbeat.HeldLease(
        new ChunkHandle(value.getChunk()), value.getVersion(), value.getToken());
  }

  public static LeaseNameProto toProto(Heartbeat.LeaseName value) {
    return LeaseNameProto.newBuilder()
        .setChunk(value.chunk().value())
        .setVersion(value.version())
        .build();
  }

  public static Heartbeat.LeaseName toModel(LeaseNameProto value) {
    return new Heartbeat.LeaseName(new ChunkHandle(value.getChunk()), value.getVersion());
  }

  public static VerifyAnswerProto toProto(Heartbeat.VerifyAnswer value) {
    return VerifyAnswerProto.newBuilder()
        .setChunk(value.chunk().value())
        .setReplica(value.replica().value())
        .setIntact(value.intact())
        .build();
  }

  public static Heartbeat.VerifyAnswer toModel(VerifyAnswerProto value) {
    return new Heartbeat.VerifyAnswer(
        new ChunkHandle(value.getChunk()), new ReplicaId(value.getReplica()), value.getIntact());
  }

  public static SealAnswerProto toProto(Heartbeat.SealAnswer value) {
    return SealAnswerProto.newBuilder()
        .setChunk(value.chunk().value())
        .setReplica(value.replica().value())
        .setVersion(value.version())
        .setPromised(value.promised())
        .setAccepted(value.accepted())
        .setLastSerial(value.lastSerial())
        .setCommittedSerial(value.committedSerial())
        .setLengthBytes(value.lengthBytes())
        .setEndsInSeal(value.endsInSeal())
        .setOverwritesAboveCommitted(value.overwritesAboveCommitted())
        .setCertainty(CERTAINTY.toProto(value.certainty()))
        .setRestarted(value.restarted())
        .build();
  }

  public static Heartbeat.SealAnswer toModel(SealAnswerProto value) {
    return new Heartbeat.SealAnswer(
        new ChunkHandle(value.getChunk()),
        new ReplicaId(value.getReplica()),
        value.getVersion(),
        value.getPromised(),
        value.getAccepted(),
        value.getLastSerial(),
        value.getCommittedSerial(),
        value.getLengthBytes(),
        value.getEndsInSeal(),
        value.getOverwritesAboveCommitted(),
        CERTAINTY.toModel(value.getCertainty()),
        value.getRestarted());
  }

  public static VersionStartedProto toProto(Heartbeat.VersionStarted value) {
    VersionStartedProto.Builder builder =
        VersionStartedProto.newBuilder()
            .setChunk(value.chunk().value())
            .setReplica(value.replica().value())
            .setVersion(value.version())
            .setSeed(value.seed().name())
            .setFirstSerial(value.firstSerial())
            .setLengthBytes(value.lengthBytes());
    value.seal().ifPresent(seal -> builder.setSeal(ProtoCodec.toProto(seal)));
    return builder.build();
  }

  public static Heartbeat.VersionStarted toModel(VersionStartedProto value) {
    return new Heartbeat.VersionStarted(
        new ChunkHandle(value.getChunk()),
        new ReplicaId(value.getReplica()),
        value.getVersion(),
        new ServerId(value.getSeed()),
        value.getFirstSerial(),
        value.getLengthBytes(),
        optional(value.hasSeal(), value.getSeal(), ProtoCodec::toModel));
  }

  public static FailedMemberProto toProto(Heartbeat.FailedMember value) {
    return FailedMemberProto.newBuilder()
        .setChunk(value.chunk().value())
        .setVersion(value.version())
        .setMember(value.member().name())
        .setWhy(value.why())
        .setFailure(
            switch (value.failure()) {
              case UNREACHABLE -> MemberFailureProto.MEMBER_FAILURE_UNREACHABLE;
              case NEEDS_COPY -> MemberFailureProto.MEMBER_FAILURE_NEEDS_COPY;
            })
        .build();
  }

  /** A newer server may name an unknown failure. */
  public static Heartbeat.FailedMember toModel(FailedMemberProto value) {
    return new Heartbeat.FailedMember(
        new ChunkHandle(value.getChunk()),
        value.getVersion(),
        new ServerId(value.getMember()),
        value.getFailure() == MemberFailureProto.MEMBER_FAILURE_NEEDS_COPY
            ? Heartbeat.MemberFailure.NEEDS_COPY
            : Heartbeat.MemberFailure.UNREACHABLE,
        value.getWhy());
  }

  public static ReplicaReportProto toProto(Heartbeat.ReplicaReport value) {
    ReplicaReportProto.Builder builder =
        ReplicaReportProto.newBuilder()
            .setSpec(ProtoCodec.toProto(value.spec()))
            .setReplica(value.replica().value())
            .setDisk(value.disk().text())
            .setState(REPLICA_STATE.toProto(value.state()))
            .setPromised(value.promised())
            .setAccepted(value.accepted())
            .setLastSerial(value.lastSerial())
            .setCommittedSerial(value.committedSerial())
            .setLengthBytes(value.lengthBytes())
            .setMendable(value.mendable())
            .setCondemned(value.condemned());
    value.seal().ifPresent(seal -> builder.setSeal(ProtoCodec.toProto(seal)));
    return builder.build();
  }

  public static Heartbeat.ReplicaReport toModel(ReplicaReportProto value) {
    return new Heartbeat.ReplicaReport(
        ProtoCodec.toModel(value.getSpec()),
        new ReplicaId(value.getReplica()),
        new DiskId(value.getDisk()),
        REPLICA_STATE.toModel(value.getState()),
        value.getPromised(),
        value.getAccepted(),
        value.getLastSerial(),
        value.getCommittedSerial(),
        value.getLengthBytes(),
        optional(value.hasSeal(), value.getSeal(), ProtoCodec::toModel),
        value.getMendable(),
        value.getCondemned());
  }

  public static DiskReportProto toProto(Heartbeat.DiskReport value) {
    return DiskReportProto.newBuilder()
        .setDisk(value.disk().text())
        .setFreeBytes(value.freeBytes())
        .setTotalBytes(value.totalBytes())
        .setFull(value.full())
        .setStalled(value.stalled())
        .setDetails(toProto(value.details()))
        .build();
  }

  public static Heartbeat.DiskReport toModel(DiskReportProto value) {
    return new Heartbeat.DiskReport(
        new DiskId(value.getDisk()),
        value.getFreeBytes(),
        value.getTotalBytes(),
        value.getFull(),
        value.getStalled(),
        toModel(value.getDetails()));
  }

  private static DiskDetailsProto toProto(DiskDetails value) {
    return DiskDetailsProto.newBuilder()
        .setPath(value.path())
        .setFailure(value.failure())
        .setUnresponsive(value.unresponsive())
        .setReplicas(value.replicas())
        .setQuarantinedFiles(value.quarantinedFiles())
        .setScrubbed(value.scrubbed())
        .setScrubAgeSeconds(value.scrubAgeSeconds())
        .setScrubbing(value.scrubbing())
        .setDraining(value.draining())
        .setDrainBlocked(value.drainBlocked())
        .build();
  }

  private static DiskDetails toModel(DiskDetailsProto value) {
    return new DiskDetails(
        value.getPath(),
        value.getFailure(),
        value.getUnresponsive(),
        value.getReplicas(),
        value.getQuarantinedFiles(),
        value.getScrubbed(),
        value.getScrubAgeSeconds(),
        value.getScrubbing(),
        value.getDraining(),
        value.getDrainBlocked());
  }

  public static HeartbeatResponse toProto(Heartbeat.Response value) {
    HeartbeatResponse.Builder builder =
        HeartbeatResponse.newBuilder()
            .setClusterId(value.clusterId())
            .setTerm(value.term())
            .setLeader(value.leader().name())
            .setNumber(value.number())
            .setAnswersSequence(value.answersSequence())
            .setStatus(STATUS.toProto(value.status()))
            .setTtlNanos(value.ttlNanos())
            .addAllGrants(each(value.grants(), ProtoCodec::toProto))
            .addAllRevocations(each(value.revocations(), ClusterCodec::toProto))
            .addAllCommands(each(value.commands(), ClusterCodec::toProto))
            .setUsesErasureCoding(value.usesErasureCoding())
            .addAllProbeTargets(each(value.probeTargets(), ClusterCodec::toProto))
            .setCopyRate(CopiesCodec.toProto(value.copyRate()))
            .setFeatureLevel(value.featureLevel().number())
            .addAllTokenKeys(each(value.tokenKeys(), TokenCodec::toProto))
            .setAppliedOrdinal(value.appliedOrdinal());
    value.permitNanos().ifPresent(builder::setPermitNanos);
    value.sessionChanges().ifPresent(changes -> builder.setSessionChanges(toProto(changes)));
    value.pageRequest().ifPresent(page -> builder.setPageRequest(ReportPageCodec.toProto(page)));
    value.leaderHint().ifPresent(hint -> builder.setLeaderHint(ProtoCodec.toProto(hint)));
    return builder.build();
  }

  public static Heartbeat.Response toModel(HeartbeatResponse value) {
    return new Heartbeat.Response(
        value.getClusterId(),
        value.getTerm(),
        new ServerId(value.getLeader()),
        value.getNumber(),
        value.getAnswersSequence(),
        STATUS.toModel(value.getStatus()),
        optional(value.hasLeaderHint(), value.getLeaderHint(), ProtoCodec::toModel),
        value.getTtlNanos(),
        each(value.getGrantsList(), ProtoCodec::toModel),
        each(value.getRevocationsList(), ClusterCodec::toModel),
        each(value.getCommandsList(), ClusterCodec::toModel),
        value.getAppliedOrdinal(),
        optional(value.hasPageRequest(), value.getPageRequest(), ReportPageCodec::toModel),
        each(value.getTokenKeysList(), TokenCodec::toModel),
        value.getUsesErasureCoding(),
        CopiesCodec.toModel(value.getCopyRate()),
        new FeatureLevel(value.getFeatureLevel()),
        each(value.getProbeTargetsList(), ClusterCodec::toModel),
        optional(value.hasSessionChanges(), value.getSessionChanges(), ClusterCodec::toModel),
        value.hasPermitNanos() ? Optional.of(value.getPermitNanos()) : Optional.empty());
  }

  private static SessionChangesProto toProto(SessionChanges value) {
    return SessionChangesProto.newBuilder()
        .setSince(value.since())
        .setWatermark(value.watermark())
        .addAllBegun(each(value.begun(), SessionId::value))
        .addAllEnded(each(value.ended(), SessionId::value))
        .setDigest(value.digest())
        .build();
  }

  private static SessionChanges toModel(SessionChangesProto value) {
    return new SessionChanges(
        value.getSince(),
        value.getWatermark(),
        each(value.getBegunList(), SessionId::new),
        each(value.getEndedList(), SessionId::new),
        value.getDigest());
  }

  private static ProbeTargetProto toProto(Heartbeat.ProbeTarget value) {
    return ProbeTargetProto.newBuilder()
        .setServer(value.server().name())
        .setAddress(ProtoCodec.toProto(value.address()))
        .build();
  }

  private static Heartbeat.ProbeTarget toModel(ProbeTargetProto value) {
    return new Heartbeat.ProbeTarget(
        new ServerId(value.getServer()), ProtoCodec.toModel(value.getAddress()));
  }

  public static CommandProto toProto(Heartbeat.Command value) {
    CommandProto.Builder builder = CommandProto.newBuilder();
    if (value instanceof Heartbeat.SealCommand seal) {
      builder.setSeal(toProto(seal));
    } else if (value instanceof Heartbeat.RecoverCommand recover) {
      builder.setRecover(toProto(recover));
    } else if (value instanceof Heartbeat.CopyCommand copy) {
      builder.setCopy(toProto(copy));
    } else if (value instanceof Heartbeat.RepairCommand repair) {
      builder.setMend(
          MendCommandProto.newBuilder()
              .setChunk(repair.chunk().value())
              .setMember(ProtoCodec.toProto(repair.member()))
              .addAllSources(each(repair.sources(), ClusterCodec::toProto)));
      repair
          .stripe()
          .map(ErasureCodec::toProto)
          .ifPresent(stripe -> builder.getMendBuilder().setStripe(stripe));
    } else if (value instanceof Heartbeat.DeleteCommand delete) {
      builder.setDelete(
          DeleteCommandProto.newBuilder()
              .setChunk(delete.chunk().value())
              .setReplica(delete.replica().value())
              .setHighestVersion(delete.highestVersion()));
    } else if (value instanceof Heartbeat.VerifyCommand verify) {
      builder.setVerify(
          VerifyCommandProto.newBuilder()
              .setChunk(verify.chunk().value())
              .setReplica(verify.replica().value()));
    } else if (value instanceof Heartbeat.CloseCommand close) {
      builder.setClose(
          CloseCommandProto.newBuilder()
              .setChunk(close.chunk().value())
              .setVersion(close.version()));
    } else if (value instanceof Heartbeat.SettledCommand settled) {
      builder.setSettled(
          SettledCommandProto.newBuilder()
              .setChunk(settled.chunk().value())
              .setVersion(settled.version())
              .setSerial(settled.serial()));
    } else {
      throw new IllegalStateException("no message for " + value.getClass());
    }
    return builder.build();
  }

  private static SealCommandProto toProto(Heartbeat.SealCommand value) {
    SealCommandProto.Builder builder =
        SealCommandProto.newBuilder()
            .setSpec(ProtoCodec.toProto(value.spec()))
            .setMember(ProtoCodec.toProto(value.member()))
            .setVersion(value.version());
    value.initial().ifPresent(first -> builder.setBirth(ProtoCodec.toProto(first)));
    return builder.build();
  }

  private static RecoverCommandProto toProto(Heartbeat.RecoverCommand value) {
    return RecoverCommandProto.newBuilder()
        .setSpec(ProtoCodec.toProto(value.spec()))
        .setVersion(value.version())
        .addAllTargets(each(value.targets(), ClusterCodec::toProto))
        .setSeal(value.seal())
        .setReopen(value.reopen())
        .setFenceFloor(value.fenceFloor())
        .build();
  }

  private static TargetProto toProto(Heartbeat.Target value) {
    return TargetProto.newBuilder()
        .setMember(ProtoCodec.toProto(value.member()))
        .setAddress(ProtoCodec.toProto(value.address()))
        .build();
  }

  private static CopyCommandProto toProto(Heartbeat.CopyCommand value) {
    CopyCommandProto.Builder builder =
        CopyCommandProto.newBuilder()
            .setSpec(ProtoCodec.toProto(value.spec()))
            .setLearner(ProtoCodec.toProto(value.learner()))
            .setVersion(value.version())
            .setSource(ProtoCodec.toProto(value.source()))
            .setSourceAddress(ProtoCodec.toProto(value.sourceAddress()))
            .setPriority(CopiesCodec.toProto(value.priority()))
            .setPartial(value.partial());
    value.original().ifPresent(chunk -> builder.setOriginal(chunk.value()));
    value.rebuild().ifPresent(rebuild -> builder.setRebuild(ErasureCodec.toProto(rebuild)));
    value.seal().ifPresent(seal -> builder.setSeal(ProtoCodec.toProto(seal)));
    return builder.build();
  }

  public static Heartbeat.Command toModel(CommandProto value) {
    return switch (value.getCommandCase()) {
      case SEAL -> toModel(value.getSeal());
      case RECOVER -> toModel(value.getRecover());
      case COPY -> toModel(value.getCopy());
      case MEND ->
          new Heartbeat.RepairCommand(
              new ChunkHandle(value.getMend().getChunk()),
              ProtoCodec.toModel(value.getMend().getMember()),
              each(value.getMend().getSourcesList(), ClusterCodec::toModel),
              optional(
                  value.getMend().hasStripe(), value.getMend().getStripe(), ErasureCodec::toModel));
      case DELETE ->
          new Heartbeat.DeleteCommand(
              new ChunkHandle(value.getDelete().getChunk()),
              new ReplicaId(value.getDelete().getReplica()),
              value.getDelete().getHighestVersion());
      case VERIFY ->
          new Heartbeat.VerifyCommand(
              new ChunkHandle(value.getVerify().getChunk()),
              new ReplicaId(value.getVerify().getReplica()));
      case CLOSE ->
          new Heartbeat.CloseCommand(
              new ChunkHandle(value.getClose().getChunk()), value.getClose().getVersion());
      case SETTLED ->
          new Heartbeat.SettledCommand(
              new ChunkHandle(value.getSettled().getChunk()),
              value.getSettled().getVersion(),
              value.getSettled().getSerial());
      case COMMAND_NOT_SET -> throw unknown("command");
    };
  }

  private static Heartbeat.SealCommand toModel(SealCommandProto value) {
    return new Heartbeat.SealCommand(
        ProtoCodec.toModel(value.getSpec()),
        ProtoCodec.toModel(value.getMember()),
        value.getVersion(),
        optional(value.hasBirth(), value.getBirth(), ProtoCodec::toModel));
  }

  private static Heartbeat.RecoverCommand toModel(RecoverCommandProto value) {
    return new Heartbeat.RecoverCommand(
        ProtoCodec.toModel(value.getSpec()),
        value.getVersion(),
        each(value.getTargetsList(), ClusterCodec::toModel),
        value.getSeal(),
        value.getReopen(),
        value.getFenceFloor());
  }

  private static Heartbeat.Target toModel(TargetProto value) {
    return new Heartbeat.Target(
        ProtoCodec.toModel(value.getMember()), ProtoCodec.toModel(value.getAddress()));
  }

  private static Heartbeat.CopyCommand toModel(CopyCommandProto value) {
    return new Heartbeat.CopyCommand(
        ProtoCodec.toModel(value.getSpec()),
        ProtoCodec.toModel(value.getLearner()),
        value.getVersion(),
        ProtoCodec.toModel(value.getSource()),
        ProtoCodec.toModel(value.getSourceAddress()),
        optional(value.hasSeal(), value.getSeal(), ProtoCodec::toModel),
        optional(value.hasOriginal(), value.getOriginal(), ChunkHandle::new),
        optional(value.hasRebuild(), value.getRebuild(), ErasureCodec::toModel),
        CopiesCodec.toModel(value.getPriority()),
        value.getPartial());
  }

  /** Returns the error for a malformed message, or one from a newer version. */
  public static LeaseFsException unknown(String what) {
    return invalid(
        "unknown or missing " + what + " in a message",
        "client and servers must run versions that go together");
  }
}
