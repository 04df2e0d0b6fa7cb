package io.leasefs.master.log;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.codec.EnumTable;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.rpc.codec.SnapshotsCodec;
import io.leasefs.master.log.Operation.AbandonCopy;
import io.leasefs.master.log.Operation.ChangeSchedule;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.Operation.DeleteSnapshot;
import io.leasefs.master.log.Operation.DropStagedCopy;
import io.leasefs.master.log.Operation.RenameSnapshot;
import io.leasefs.master.log.Operation.ReplaceChunk;
import io.leasefs.master.log.Operation.ReserveCopy;
import io.leasefs.master.log.Operation.SnapshotOperation;
import io.leasefs.master.log.Operation.StageCopy;
import io.leasefs.proto.v1.OperationProto;
import java.util.OptionalLong;

/** Converts the operations on snapshots, clones and shared chunks to and from their messages. */
final class SnapshotOperationCodec {
  private static final EnumTable<CopyTree.Kind, OperationProto.CopyKind> KIND =
      new EnumTable<>(CopyTree.Kind.class, OperationProto.CopyKind.class, "COPY_KIND_");
  private static final EnumTable<ChangeSchedule.Mode, OperationProto.ScheduleMode> MODE =
      new EnumTable<>(
          ChangeSchedule.Mode.class, OperationProto.ScheduleMode.class, "SCHEDULE_MODE_");

  private SnapshotOperationCodec() {}

  static OperationProto toProto(SnapshotOperation operation) {
    OperationProto.Builder to = OperationProto.newBuilder();
    switch (operation) {
      case CopyTree o -> to.setCopyTree(message(o));
      case StageCopy o -> to.setStageCopy(message(o.copy()));
      case DropStagedCopy _ ->
          to.setDropStagedCopy(OperationProto.DropStagedCopy.getDefaultInstance());
      case DeleteSnapshot o ->
          to.setDeleteSnapshot(
              OperationProto.DeleteSnapshot.newBuilder()
                  .setCall(SharedFieldsCodec.toProto(o.call()))
                  .setSnapshot(o.snapshot().text())
                  .setWallMillis(o.wallMillis()));
      case RenameSnapshot o ->
          to.setRenameSnapshot(
              OperationProto.RenameSnapshot.newBuilder()
                  .setCall(SharedFieldsCodec.toProto(o.call()))
                  .setSnapshot(o.snapshot().text())
                  .setName(o.name())
                  .setWallMillis(o.wallMillis()));
      case Operation.SetSnapshotSchedule o -> to.setSetSnapshotSchedule(message(o));
      case Operation.ExpireSnapshot o ->
          to.setExpireSnapshot(
              OperationProto.ExpireSnapshot.newBuilder()
                  .setSnapshot(o.snapshot().text())
                  .setWallMillis(o.wallMillis()));
      case Operation.LockSnapshot o -> to.setLockSnapshot(message(o));
      case Operation.LockSchedule o -> to.setLockSchedule(message(o));
      case ChangeSchedule o -> to.setChangeSchedule(message(o));
      case Operation.AcknowledgeScheduleMove o ->
          to.setAcknowledgeScheduleMove(
              OperationProto.AcknowledgeScheduleMove.newBuilder()
                  .setCall(SharedFieldsCodec.toProto(o.call()))
                  .setDirectory(o.directory().text()));
      case Operation.AdvanceLockClock o -> to.setAdvanceLockClock(message(o));
      case ReserveCopy o ->
          to.setReserveCopy(
              OperationProto.ReserveCopy.newBuilder()
                  .setSession(o.session().value())
                  .addAllPlacements(
                      o.placements().stream().map(SharedFieldsCodec::toProto).toList()));
      case AbandonCopy o ->
          to.setAbandonCopy(OperationProto.AbandonCopy.newBuilder().setCopy(o.copy().value()));
      case ReplaceChunk o when o.anywhere() -> to.setReplaceChunkAnywhere(message(o));
      case ReplaceChunk o -> to.setReplaceChunk(message(o));
    }
    return to.build();
  }

  private static OperationProto.ReplaceChunk message(ReplaceChunk o) {
    return OperationProto.ReplaceChunk.newBuilder()
        .setFile(o.file().value())
        .setIndex(o.index())
        .setSource(o.source().value())
        .setSeal(ProtoCodec.toProto(o.seal()))
        .setCopy(o.copy().value())
        .addAllServers(o.servers().stream().map(ServerId::name).toList())
        .build();
  }

  private static OperationProto.CopyTree message(CopyTree o) {
    return OperationProto.CopyTree.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setKind(KIND.toProto(o.kind()))
        .setSource(o.source().text())
        .setTarget(o.target().text())
        .setSlice(o.slice())
        .setWallMillis(o.wallMillis())
        .build();
  }

  private static OperationProto.SetSnapshotSchedule message(Operation.SetSnapshotSchedule o) {
    var to =
        OperationProto.SetSnapshotSchedule.newBuilder()
            .setCall(SharedFieldsCodec.toProto(o.call()))
            .setDirectory(o.directory().text());
    o.schedule().ifPresent(one -> to.setSchedule(SnapshotsCodec.fromSchedule(one)));
    return to.build();
  }

  private static OperationProto.LockSnapshot message(Operation.LockSnapshot o) {
    return OperationProto.LockSnapshot.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setSnapshot(o.snapshot().text())
        .setMillis(o.millis())
        .build();
  }

  private static OperationProto.LockSchedule message(Operation.LockSchedule o) {
    return OperationProto.LockSchedule.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setDirectory(o.directory().text())
        .setSchedule(SnapshotsCodec.fromSchedule(o.schedule()))
        .setMillis(o.millis())
        .build();
  }

  private static OperationProto.AdvanceLockClock message(Operation.AdvanceLockClock o) {
    return OperationProto.AdvanceLockClock.newBuilder()
        .setTerm(o.term())
        .setReadingMillis(o.readingMillis())
        .setReadAfter(o.readAfter())
        .build();
  }

  private static OperationProto.ChangeSchedule message(ChangeSchedule o) {
    var to =
        OperationProto.ChangeSchedule.newBuilder()
            .setCall(SharedFieldsCodec.toProto(o.call()))
            .setDirectory(o.directory().text())
            .addAllTiers(SnapshotsCodec.fromTiers(o.tiers()))
            .setMode(MODE.toProto(o.mode()))
            .setMaxSnapshots(o.maxSnapshots());
    o.lockMillis().ifPresent(to::setLockMillis);
    return to.build();
  }

  static Operation toModel(OperationProto.ChangeSchedule from) {
    return new ChangeSchedule(
        SharedFieldsCodec.toModel(from.getCall()),
        new FilePath(from.getDirectory()),
        SnapshotsCodec.toTiers(from.getTiersList()),
        from.hasLockMillis() ? OptionalLong.of(from.getLockMillis()) : OptionalLong.empty(),
        MODE.toModel(from.getMode()),
        from.getMaxSnapshots());
  }

  static Operation toModel(OperationProto.AcknowledgeScheduleMove from) {
    return new Operation.AcknowledgeScheduleMove(
        SharedFieldsCodec.toModel(from.getCall()), new FilePath(from.getDirectory()));
  }

  static Operation toModel(OperationProto.LockSnapshot from) {
    return new Operation.LockSnapshot(
        SharedFieldsCodec.toModel(from.getCall()),
        new FilePath(from.getSnapshot()),
        from.getMillis());
  }

  static Operation toModel(OperationProto.LockSchedule from) {
    return new Operation.LockSchedule(
        SharedFieldsCodec.toModel(from.getCall()),
        new FilePath(from.getDirectory()),
        SnapshotsCodec.toSchedule(from.getSchedule()),
        from.getMillis());
  }

  static Operation toModel(OperationProto.AdvanceLockClock from) {
    return new Operation.AdvanceLockClock(
        from.getTerm(), from.getReadingMillis(), from.getReadAfter());
  }

  static Operation toModel(OperationProto.SetSnapshotSchedule from) {
    return new Operation.SetSnapshotSchedule(
        SharedFieldsCodec.toModel(from.getCall()),
        new FilePath(from.getDirectory()),
        ProtoCodec.optional(from.hasSchedule(), from.getSchedule(), SnapshotsCodec::toSchedule));
  }

  static Operation toModel(OperationProto.ExpireSnapshot from) {
    return new Operation.ExpireSnapshot(new FilePath(from.getSnapshot()), from.getWallMillis());
  }

  static CopyTree toModel(OperationProto.CopyTree from) {
    return new CopyTree(
        SharedFieldsCodec.toModel(from.getCall()),
        KIND.toModel(from.getKind()),
        new FilePath(from.getSource()),
        new FilePath(from.getTarget()),
        from.getSlice(),
        from.getWallMillis());
  }

  static Operation toModel(OperationProto.DeleteSnapshot from) {
    return new DeleteSnapshot(
        SharedFieldsCodec.toModel(from.getCall()),
        new FilePath(from.getSnapshot()),
        from.getWallMillis());
  }

  static Operation toModel(OperationProto.RenameSnapshot from) {
    return new RenameSnapshot(
        SharedFieldsCodec.toModel(from.getCall()),
        new FilePath(from.getSnapshot()),
        from.getName(),
        from.getWallMillis());
  }

  static Operation toModel(OperationProto.ReserveCopy from) {
    return new ReserveCopy(
        new SessionId(from.getSession()),
        from.getPlacementsList().stream().map(SharedFieldsCodec::toModel).toList());
  }

  static Operation toModel(OperationProto.AbandonCopy from) {
    return new AbandonCopy(new ChunkHandle(from.getCopy()));
  }

  static Operation toModel(OperationProto.ReplaceChunk from, boolean anywhere) {
    return new ReplaceChunk(
        new FileId(from.getFile()),
        from.getIndex(),
        new ChunkHandle(from.getSource()),
        ProtoCodec.toModel(from.getSeal()),
        new ChunkHandle(from.getCopy()),
        from.getServersList().stream().map(ServerId::new).toList(),
        anywhere);
  }
}
