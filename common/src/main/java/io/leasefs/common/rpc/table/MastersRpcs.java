package io.leasefs.common.rpc.table;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import com.google.protobuf.ByteString;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.proto.v1.AddMasterRequest;
import io.leasefs.proto.v1.BackupProto;
import io.leasefs.proto.v1.CreateBackupRequest;
import io.leasefs.proto.v1.ListMastersRequest;
import io.leasefs.proto.v1.ListMastersResponse;
import io.leasefs.proto.v1.MasterStateProto;
import io.leasefs.proto.v1.MasterStatusProto;
import io.leasefs.proto.v1.MastersServiceGrpc;
import io.leasefs.proto.v1.ReadBackupRequest;
import io.leasefs.proto.v1.ReadBackupResponse;
import io.leasefs.proto.v1.RemoveMasterRequest;
import io.leasefs.proto.v1.TransferLeaderRequest;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Both ends of each method of {@link MastersApi}; see {@link MethodTable}. */
public final class MastersRpcs implements MastersApi {
  public static final MethodTable<MastersApi> TABLE =
      new MethodTable<>(MastersServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ false);
  private static final String STATE_PREFIX = "MASTER_STATE_";

  private final RemoteCalls calls;

  MastersRpcs(RemoteCalls calls) {
    this.calls = calls;
  }

  private static final MethodTable.Rpc<ListMastersRequest, List<MasterStatus>> LIST =
      TABLE.add(
          MastersServiceGrpc.getListMastersMethod(),
          Access.CLIENTS,
          (api, request) -> api.list(),
          masters ->
              ListMastersResponse.newBuilder()
                  .addAllMasters(ProtoCodec.each(masters, MastersRpcs::toProto))
                  .build(),
          response -> ProtoCodec.each(response.getMastersList(), MastersRpcs::toModel));

  @Override
  public CompletableFuture<List<MasterStatus>> list() {
    return LIST.call(calls, ListMastersRequest.getDefaultInstance());
  }

  private static final MethodTable.Rpc<AddMasterRequest, Void> ADD =
      TABLE.addVoid(
          MastersServiceGrpc.getAddMasterMethod(),
          Access.ADMINS.withAudit(),
          (api, request) ->
              api.add(new ServerId(request.getId()), ProtoCodec.toModel(request.getRaftAddress())));

  @Override
  public CompletableFuture<Void> add(ServerId master, ServerAddress raftAddress) {
    return ADD.call(
        calls,
        AddMasterRequest.newBuilder()
            .setId(master.name())
            .setRaftAddress(ProtoCodec.toProto(raftAddress))
            .build(),
        COPY_WAIT_NANOS);
  }

  private static final MethodTable.Rpc<RemoveMasterRequest, Void> REMOVE =
      TABLE.addVoid(
          MastersServiceGrpc.getRemoveMasterMethod(),
          Access.ADMINS.withAudit(),
          (api, request) -> api.remove(new ServerId(request.getId())));

  @Override
  public CompletableFuture<Void> remove(ServerId master) {
    return REMOVE.call(calls, RemoveMasterRequest.newBuilder().setId(master.name()).build());
  }

  private static final MethodTable.Rpc<TransferLeaderRequest, Void> TRANSFER =
      TABLE.addVoid(
          MastersServiceGrpc.getTransferLeaderMethod(),
          Access.ADMINS.withAudit(),
          (api, request) -> api.transferLeader(new ServerId(request.getId())));

  @Override
  public CompletableFuture<Void> transferLeader(ServerId master) {
    return TRANSFER.call(calls, TransferLeaderRequest.newBuilder().setId(master.name()).build());
  }

  private static final MethodTable.Rpc<CreateBackupRequest, Backup> CREATE_BACKUP =
      TABLE.add(
          MastersServiceGrpc.getCreateBackupMethod(),
          Access.ADMINS.withAudit(),
          (api, request) -> api.createBackup(),
          MastersRpcs::toProto,
          MastersRpcs::toModel);

  @Override
  public CompletableFuture<Backup> createBackup() {
    return CREATE_BACKUP.call(calls, CreateBackupRequest.getDefaultInstance(), COPY_WAIT_NANOS);
  }

  private static final MethodTable.Rpc<ReadBackupRequest, ByteBuffer> READ_BACKUP =
      TABLE.add(
          MastersServiceGrpc.getReadBackupMethod(),
          Access.ADMINS,
          (api, request) -> api.readBackup(toModel(request.getBackup()), request.getOffset()),
          data ->
              ReadBackupResponse.newBuilder()
                  .setData(ByteString.copyFrom(data.duplicate()))
                  .build(),
          response -> response.getData().asReadOnlyByteBuffer());

  @Override
  public CompletableFuture<ByteBuffer> readBackup(Backup backup, long offset) {
    return READ_BACKUP.call(
        calls, ReadBackupRequest.newBuilder().setBackup(toProto(backup)).setOffset(offset).build());
  }

  private static BackupProto toProto(Backup backup) {
    return BackupProto.newBuilder()
        .setTerm(backup.term())
        .setIndex(backup.index())
        .setLength(backup.length())
        .setCrc32C(backup.crc32c())
        .build();
  }

  private static MasterStatusProto toProto(MasterStatus master) {
    MasterStatusProto.Builder to =
        MasterStatusProto.newBuilder()
            .setId(master.id().name())
            .setState(MasterStateProto.valueOf(STATE_PREFIX + master.state()))
            .setRaftAddress(ProtoCodec.toProto(master.raftAddress()))
            .setTerm(master.term())
            .setAppliedIndex(master.appliedIndex())
            .setLagEntries(master.lagEntries())
            .setSilentNanos(master.silentNanos())
            .setStuck(master.stuck())
            .setVitals(ProtoCodec.toProto(master.vitals()))
            .setBackups(ProtoCodec.toProto(master.backups()))
            .setRelease(ProtoCodec.toProto(master.release()));
    master.address().ifPresent(address -> to.setAddress(ProtoCodec.toProto(address)));
    master.adminAddress().ifPresent(address -> to.setAdminAddress(ProtoCodec.toProto(address)));
    return to.build();
  }

  private static Backup toModel(BackupProto from) {
    return new Backup(from.getTerm(), from.getIndex(), from.getLength(), from.getCrc32C());
  }

  private static MasterStatus toModel(MasterStatusProto from) {
    return new MasterStatus(
        new ServerId(from.getId()),
        MasterState.valueOf(from.getState().name().replace(STATE_PREFIX, "")),
        optional(from.hasAddress(), from.getAddress(), ProtoCodec::toModel),
        optional(from.hasAdminAddress(), from.getAdminAddress(), ProtoCodec::toModel),
        ProtoCodec.toModel(from.getRaftAddress()),
        from.getTerm(),
        from.getAppliedIndex(),
        from.getLagEntries(),
        from.getSilentNanos(),
        ProtoCodec.toModel(from.getRelease()),
        from.getStuck(),
        ProtoCodec.toModel(from.getBackups()),
        ProtoCodec.toModel(from.getVitals()));
  }
}
