package io.leasefs.master.log;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.IdentityCodec;
import io.leasefs.proto.v1.OperationProto;

/** Passes each operation, and each log tag, to the codec of its family. */
final class OperationTagCodec {
  private OperationTagCodec() {}

  static OperationProto toProto(Operation operation) {
    OperationProto.Builder to = OperationProto.newBuilder();
    return switch (operation) {
      case Operation.FileOperation o -> FileOperationCodec.encode(o);
      case Operation.ChunkOperation o -> ChunkOperationCodec.encode(o);
      case Operation.RestoreOperation o -> RestoreOperationCodec.encode(o);
      case Operation.RaiseFeatureLevel o -> to.setRaiseFeatureLevel(o.level().number()).build();
      case Operation.FoundCluster o when FeatureLevel.INITIAL.isBelow(o.level()) ->
          to.setFoundClusterAtLevel(ClusterOperationCodec.toProto(o)).build();
      case Operation.FoundCluster o -> to.setFoundCluster(ClusterOperationCodec.toProto(o)).build();
      case Operation.RaiseGeneration o when o.wallMillis() != 0 ->
          to.setTimedRaiseGeneration(ClusterOperationCodec.toProto(o)).build();
      case Operation.RaiseGeneration o ->
          to.setRaiseGeneration(ClusterOperationCodec.toProto(o)).build();
      case Operation.RecordStop o -> to.setRecordStop(ClusterOperationCodec.toProto(o)).build();
      case Operation.RegisterServer o ->
          to.setRegisterServer(ClusterOperationCodec.toProto(o)).build();
      case Operation.RecordRebalance o ->
          to.setRecordRebalance(ClusterOperationCodec.toProto(o)).build();
      case Operation.LimitChanges o -> to.setLimitChanges(o.maxBytes()).build();
      case Operation.SetMaintenance o ->
          to.setSetMaintenance(ClusterOperationCodec.toProto(o)).build();
      case Operation.DrainServer o -> to.setDrainServer(ClusterOperationCodec.toProto(o)).build();
      case Operation.RemoveServer o -> to.setRemoveServer(ClusterOperationCodec.toProto(o)).build();
      case Operation.EndSessions o -> to.setEndSessions(ClusterOperationCodec.toProto(o)).build();
      case Operation.ForgetClients o ->
          to.setForgetClients(ClusterOperationCodec.toProto(o)).build();
      case Operation.OpenCacheSession o when o.delegates() ->
          ClusterOperationCodec.createdBy(to, o.creator())
              .setOpenDelegationSession(ClusterOperationCodec.toProto(o))
              .build();
      case Operation.OpenCacheSession o ->
          ClusterOperationCodec.createdBy(to, o.creator())
              .setOpenCacheSession(ClusterOperationCodec.toProto(o))
              .build();
      case Operation.SetAllowance o -> to.setSetAllowance(ClusterOperationCodec.toProto(o)).build();
      case Operation.EndExpiredOpenings o ->
          to.setEndExpiredOpenings(ClusterOperationCodec.toProto(o)).build();
      case Operation.EndCacheSessions o when o.expiresOpenings() ->
          to.setExpireDelegationSessions(ClusterOperationCodec.toProto(o)).build();
      case Operation.EndCacheSessions o ->
          to.setEndCacheSessions(ClusterOperationCodec.toProto(o)).build();
      case Operation.ReserveChunks o -> to.setReserveChunks(FileOperationCodec.toProto(o)).build();
      case Operation.WriteFiles o -> to.setWriteFiles(FileOperationCodec.toProto(o)).build();
      case Operation.EmptyTrash o -> to.setEmptyTrash(FileOperationCodec.toProto(o)).build();
      case Operation.EvictVersions o when o.anyKind() ->
          to.setDeleteTrashEntries(FileOperationCodec.toProto(o)).build();
      case Operation.EvictVersions o -> to.setEvictVersions(FileOperationCodec.toProto(o)).build();
      case Operation.PurgeFiles o -> to.setPurgeFiles(FileOperationCodec.toProto(o)).build();
      case Operation.OpenLockSession o ->
          ClusterOperationCodec.createdBy(to, o.creator())
              .setOpenLockSession(LockOperationCodec.toProto(o))
              .build();
      case Operation.UpdateLocks o -> to.setChangeLocks(LockOperationCodec.toProto(o)).build();
      case Operation.SetRevoked o -> to.setSetRevoked(ClusterOperationCodec.toProto(o)).build();
      case Operation.BeginEviction o -> to.setBeginEviction(o.client().value()).build();
      case Operation.FinishEviction o -> to.setFinishEviction(o.client().value()).build();
      case Operation.SnapshotOperation o -> SnapshotOperationCodec.toProto(o);
      case Operation.StripeOperation o -> StripeOperationCodec.toProto(o);
      case Operation.MirrorOperation o -> MirrorOperationCodec.toProto(o);
      case Operation.RefuseRequest o -> RefusalCodec.toProto(o);
      case Operation.Barrier o ->
          to.setBarrier(OperationProto.Barrier.getDefaultInstance()).build();
    };
  }

  static Operation toModel(OperationProto from) {
    return switch (from.getOperationCase()) {
      case FOUND_CLUSTER -> ClusterOperationCodec.toModel(from.getFoundCluster());
      case FOUND_CLUSTER_AT_LEVEL -> ClusterOperationCodec.toModel(from.getFoundClusterAtLevel());
      case RAISE_FEATURE_LEVEL ->
          new Operation.RaiseFeatureLevel(new FeatureLevel(from.getRaiseFeatureLevel()));
      case RAISE_GENERATION -> ClusterOperationCodec.toModel(from.getRaiseGeneration());
      case TIMED_RAISE_GENERATION -> ClusterOperationCodec.toModel(from.getTimedRaiseGeneration());
      case MARK_RESTORED -> new Operation.MarkRestored();
      case ADOPT_REPLICAS -> RestoreOperationCodec.toModel(from.getAdoptReplicas());
      case ADOPT_REPLACEMENT -> RestoreOperationCodec.toModel(from.getAdoptReplacement());
      case ACCEPT_MIXED_FILES -> RestoreOperationCodec.toModel(from.getAcceptMixedFiles());
      case DISOWN_REPLICAS -> RestoreOperationCodec.toModel(from.getDisownReplicas());
      case COPY_TREE -> SnapshotOperationCodec.toModel(from.getCopyTree());
      case STAGE_COPY ->
          new Operation.StageCopy(SnapshotOperationCodec.toModel(from.getStageCopy()));
      case DROP_STAGED_COPY -> new Operation.DropStagedCopy();
      case DELETE_SNAPSHOT -> SnapshotOperationCodec.toModel(from.getDeleteSnapshot());
      case RENAME_SNAPSHOT -> SnapshotOperationCodec.toModel(from.getRenameSnapshot());
      case SET_SNAPSHOT_SCHEDULE -> SnapshotOperationCodec.toModel(from.getSetSnapshotSchedule());
      case EXPIRE_SNAPSHOT -> SnapshotOperationCodec.toModel(from.getExpireSnapshot());
      case LOCK_SNAPSHOT -> SnapshotOperationCodec.toModel(from.getLockSnapshot());
      case LOCK_SCHEDULE -> SnapshotOperationCodec.toModel(from.getLockSchedule());
      case CHANGE_SCHEDULE -> SnapshotOperationCodec.toModel(from.getChangeSchedule());
      case ACKNOWLEDGE_SCHEDULE_MOVE ->
          SnapshotOperationCodec.toModel(from.getAcknowledgeScheduleMove());
      case ADVANCE_LOCK_CLOCK -> SnapshotOperationCodec.toModel(from.getAdvanceLockClock());
      case RESERVE_COPY -> SnapshotOperationCodec.toModel(from.getReserveCopy());
      case ABANDON_COPY -> SnapshotOperationCodec.toModel(from.getAbandonCopy());
      case REPLACE_CHUNK ->
          SnapshotOperationCodec.toModel(from.getReplaceChunk(), /* anywhere= */ false);
      case REPLACE_CHUNK_ANYWHERE ->
          SnapshotOperationCodec.toModel(from.getReplaceChunkAnywhere(), /* anywhere= */ true);
      case SET_ERASURE_POLICY -> StripeOperationCodec.toModel(from.getSetErasurePolicy());
      case ADD_STRIPE -> StripeOperationCodec.toModel(from.getAddStripe());
      case DISSOLVE_STRIPE ->
          new Operation.DissolveStripe(new ChunkHandle(from.getDissolveStripe()));
      case REMOVE_STRIPE -> new Operation.RemoveStripe(new ChunkHandle(from.getRemoveStripe()));
      case RECORD_STOP -> ClusterOperationCodec.toModel(from.getRecordStop());
      case REGISTER_SERVER -> ClusterOperationCodec.toModel(from.getRegisterServer());
      case RECORD_REBALANCE -> ClusterOperationCodec.toModel(from.getRecordRebalance());
      case LIMIT_CHANGES -> new Operation.LimitChanges(from.getLimitChanges());
      case SET_MAINTENANCE -> ClusterOperationCodec.toModel(from.getSetMaintenance());
      case DRAIN_SERVER -> ClusterOperationCodec.toModel(from.getDrainServer());
      case REMOVE_SERVER -> ClusterOperationCodec.toModel(from.getRemoveServer());
      case END_SESSIONS -> ClusterOperationCodec.toModel(from.getEndSessions());
      case FORGET_CLIENTS -> ClusterOperationCodec.toModel(from.getForgetClients());
      case OPEN_CACHE_SESSION ->
          ClusterOperationCodec.toModel(
              from.getOpenCacheSession(),
              IdentityCodec.toModel(from.getSessionCreator()),
              /* delegates= */ false);
      case OPEN_DELEGATION_SESSION ->
          ClusterOperationCodec.toModel(
              from.getOpenDelegationSession(),
              IdentityCodec.toModel(from.getSessionCreator()),
              /* delegates= */ true);
      case END_CACHE_SESSIONS ->
          ClusterOperationCodec.toModel(from.getEndCacheSessions(), /* expiresOpenings= */ false);
      case EXPIRE_DELEGATION_SESSIONS ->
          ClusterOperationCodec.toModel(
              from.getExpireDelegationSessions(), /* expiresOpenings= */ true);
      case SET_ALLOWANCE -> ClusterOperationCodec.toModel(from.getSetAllowance());
      case END_EXPIRED_OPENINGS -> ClusterOperationCodec.toModel(from.getEndExpiredOpenings());
      case CREATE_FILE -> FileOperationCodec.toModel(from.getCreateFile());
      case OPEN_FOR_WRITE -> FileOperationCodec.toModel(from.getOpenForWrite());
      case REOPEN_FOR_WRITE -> FileOperationCodec.toModel(from.getReopenForWrite());
      case ADD_CHUNK -> FileOperationCodec.toModel(from.getAddChunk());
      case ALLOCATE_SPARE -> FileOperationCodec.toModel(from.getAllocateSpare());
      case ATTACH_SPARE -> FileOperationCodec.toModel(from.getAttachSpare());
      case CLOSE_FILE -> FileOperationCodec.toModel(from.getCloseFile());
      case RESERVE_CHUNKS -> FileOperationCodec.toModel(from.getReserveChunks());
      case WRITE_FILES -> FileOperationCodec.toModel(from.getWriteFiles());
      case MAKE_HOLE -> FileOperationCodec.toModel(from.getMakeHole());
      case TRUNCATE -> FileOperationCodec.toModel(from.getTruncate());
      case OPEN_EXCLUSIVE -> FileOperationCodec.toModel(from.getOpenExclusive());
      case RECOVER_LEASE -> FileOperationCodec.toModel(from.getRecoverLease());
      case CONCAT -> FileOperationCodec.toModel(from.getConcat(), /* countsMoves= */ false);
      case COUNTED_CONCAT ->
          FileOperationCodec.toModel(from.getCountedConcat(), /* countsMoves= */ true);
      case CHANGE_PATH -> FileOperationCodec.toModel(from.getChangePath());
      case DELETE_TRASH_ENTRIES ->
          new Operation.EvictVersions(
              from.getDeleteTrashEntries().getDeletionsList(), /* anyKind= */ true);
      case EVICT_VERSIONS ->
          new Operation.EvictVersions(
              from.getEvictVersions().getDeletionsList(), /* anyKind= */ false);
      case EMPTY_TRASH -> FileOperationCodec.toModel(from.getEmptyTrash());
      case PURGE_FILES -> FileOperationCodec.toModel(from.getPurgeFiles());
      case BEGIN_CHANGE -> ChunkOperationCodec.toModel(from.getBeginChange());
      case RECOVER_CHANGE -> ChunkOperationCodec.toModel(from.getRecoverChange());
      case ACTIVATE -> ChunkOperationCodec.toModel(from.getActivate());
      case SEAL_CHUNK -> ChunkOperationCodec.toModel(from.getSealChunk());
      case ABANDON_CHANGE -> ChunkOperationCodec.toModel(from.getAbandonChange());
      case REVOKE_LEASE -> ChunkOperationCodec.toModel(from.getRevokeLease());
      case END_LEASES -> ChunkOperationCodec.toModel(from.getEndLeases());
      case EXPIRE_REVOCATION -> ChunkOperationCodec.toModel(from.getExpireRevocation());
      case ORDER_REPLICA -> ChunkOperationCodec.toModel(from.getOrderReplica());
      case READMIT_REPLICA -> ChunkOperationCodec.toModel(from.getReadmitReplica());
      case JOIN_REPLICA -> ChunkOperationCodec.toModel(from.getJoinReplica());
      case REMOVE_REPLICA -> ChunkOperationCodec.toModel(from.getRemoveReplica());
      case OPEN_LOCK_SESSION ->
          LockOperationCodec.toModel(
              from.getOpenLockSession(), IdentityCodec.toModel(from.getSessionCreator()));
      case CHANGE_LOCKS -> LockOperationCodec.toModel(from.getChangeLocks());
      case SET_REVOKED -> ClusterOperationCodec.toModel(from.getSetRevoked());
      case BEGIN_EVICTION -> new Operation.BeginEviction(new ClientKey(from.getBeginEviction()));
      case FINISH_EVICTION -> new Operation.FinishEviction(new ClientKey(from.getFinishEviction()));
      case CHANGE_MIRROR -> MirrorOperationCodec.toModel(from.getChangeMirror());
      case EXPIRE_SITE_LEASE -> MirrorOperationCodec.toModel(from.getExpireSiteLease());
      case DRAIN_MIRROR -> new Operation.DrainMirror(new FilePath(from.getDrainMirror()));
      case REFUSE_REQUEST -> RefusalCodec.toModel(from.getRefuseRequest());
      case BARRIER -> new Operation.Barrier();
      case MKDIR,
          RENAME,
          MOVE,
          DELETE,
          RESTORE,
          SET_ATTRIBUTES,
          SET_OWNER,
          SET_QUOTA,
          WITH_WRITE_TIME,
          EXTENDED,
          UPGRADING ->
          throw new IllegalStateException(
              "an old tag was not converted: " + from.getOperationCase());
      case OPERATION_NOT_SET ->
          throw new IllegalArgumentException("its type is unknown to this version");
    };
  }
}
