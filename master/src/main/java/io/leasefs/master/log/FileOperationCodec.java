package io.leasefs.master.log;

import static io.leasefs.common.rpc.codec.ProtoCodec.each;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.rpc.codec.DetailsCodec;
import io.leasefs.common.rpc.codec.FileDefaultsCodec;
import io.leasefs.common.rpc.codec.PathChangeCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.rpc.codec.SmallFilesCodec;
import io.leasefs.proto.v1.OperationProto;
import java.util.Optional;

/** Encodes the operations on files and directories. */
final class FileOperationCodec {
  private FileOperationCodec() {}

  static OperationProto encode(Operation.FileOperation operation) {
    OperationProto.Builder to = OperationProto.newBuilder();
    return switch (operation) {
      case Operation.CreateFile o -> to.setCreateFile(toProto(o)).build();
      case Operation.OpenForWrite o when o.expected().isPresent() ->
          to.setReopenForWrite(toProto(o)).build();
      case Operation.OpenForWrite o -> to.setOpenForWrite(toProto(o)).build();
      case Operation.AddChunk o -> to.setAddChunk(toProto(o)).build();
      case Operation.AllocateSpare o -> to.setAllocateSpare(toProto(o)).build();
      case Operation.AttachSpare o -> to.setAttachSpare(toProto(o)).build();
      case Operation.CloseFile o -> to.setCloseFile(toProto(o)).build();
      case Operation.MakeHole o -> to.setMakeHole(toProto(o)).build();
      case Operation.Truncate o -> to.setTruncate(toProto(o)).build();
      case Operation.OpenExclusive o -> to.setOpenExclusive(toProto(o)).build();
      case Operation.RecoverLease o -> to.setRecoverLease(toProto(o)).build();
      case Operation.Concat o when o.countsMoves() -> to.setCountedConcat(toProto(o)).build();
      case Operation.Concat o -> to.setConcat(toProto(o)).build();
      case Operation.ChangePath o -> to.setChangePath(toProto(o)).build();
    };
  }

  private static OperationProto.CreateFile toProto(Operation.CreateFile o) {
    var to = OperationProto.CreateFile.newBuilder();
    o.choices().map(FileDefaultsCodec::toProto).ifPresent(to::setChoices);
    return to.setCall(SharedFieldsCodec.toProto(o.call()))
        .setPath(o.path().text())
        .setParents(o.parents())
        .setReplication(o.replication())
        .setChunkBytes(o.chunkBytes())
        .setDurability(ProtoCodec.toProto(o.durability()))
        .setSyncOnClose(o.durability() == Durability.ON_CLOSE)
        .setMode(o.mode())
        .addAllFirstChunk(each(o.firstChunk(), SharedFieldsCodec::toProto))
        .setWallMillis(o.wallMillis())
        .setTerm(o.term())
        .build();
  }

  static Operation toModel(OperationProto.CreateFile from) {
    return new Operation.CreateFile(
        SharedFieldsCodec.toModel(from.getCall()),
        new FilePath(from.getPath()),
        from.getParents(),
        from.getReplication(),
        from.getChunkBytes(),
        ProtoCodec.toModel(from.getDurability(), from.getSyncOnClose()),
        from.getMode(),
        FileDefaultsCodec.toModel(from.hasChoices(), from.getChoices()),
        each(from.getFirstChunkList(), SharedFieldsCodec::toModel),
        from.getWallMillis(),
        from.getTerm());
  }

  private static OperationProto.OpenForWrite toProto(Operation.OpenForWrite o) {
    OperationProto.OpenForWrite.Builder to =
        OperationProto.OpenForWrite.newBuilder()
            .setCall(SharedFieldsCodec.toProto(o.call()))
            .setPath(o.path().text())
            .setToken(o.token())
            .setWallMillis(o.wallMillis());
    o.expected().ifPresent(file -> to.setExpectedFile(file.value()));
    return to.build();
  }

  static Operation toModel(OperationProto.OpenForWrite from) {
    return new Operation.OpenForWrite(
        SharedFieldsCodec.toModel(from.getCall()),
        new FilePath(from.getPath()),
        from.getToken(),
        from.getWallMillis(),
        ProtoCodec.optional(from.hasExpectedFile(), from.getExpectedFile(), FileId::new));
  }

  private static OperationProto.AddChunk toProto(Operation.AddChunk o) {
    OperationProto.AddChunk.Builder to =
        OperationProto.AddChunk.newBuilder()
            .setCall(SharedFieldsCodec.toProto(o.call()))
            .setFile(o.file().value())
            .setAfterIndex(o.afterIndex())
            .setNeededBytes(o.neededBytes())
            .addAllPlacements(each(o.placements(), SharedFieldsCodec::toProto))
            .setWallMillis(o.wallMillis());
    o.seal().ifPresent(seal -> to.setSeal(ProtoCodec.toProto(seal)));
    return to.build();
  }

  static Operation toModel(OperationProto.AddChunk from) {
    return new Operation.AddChunk(
        SharedFieldsCodec.toModel(from.getCall()),
        new FileId(from.getFile()),
        from.getAfterIndex(),
        from.hasSeal() ? Optional.of(ProtoCodec.toModel(from.getSeal())) : Optional.empty(),
        each(from.getPlacementsList(), SharedFieldsCodec::toModel),
        from.getWallMillis(),
        from.getNeededBytes());
  }

  private static OperationProto.AllocateSpare toProto(Operation.AllocateSpare o) {
    return OperationProto.AllocateSpare.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setFile(o.file().value())
        .setPredecessor(o.predecessor().value())
        .addAllPlacements(each(o.placements(), SharedFieldsCodec::toProto))
        .build();
  }

  static Operation toModel(OperationProto.AllocateSpare from) {
    return new Operation.AllocateSpare(
        SharedFieldsCodec.toModel(from.getCall()),
        new FileId(from.getFile()),
        new ChunkHandle(from.getPredecessor()),
        each(from.getPlacementsList(), SharedFieldsCodec::toModel));
  }

  private static OperationProto.AttachSpare toProto(Operation.AttachSpare o) {
    return OperationProto.AttachSpare.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setFile(o.file().value())
        .setSpare(o.spare().value())
        .setPredecessorSeal(ProtoCodec.toProto(o.predecessorSeal()))
        .setUsable(o.usable())
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.AttachSpare from) {
    return new Operation.AttachSpare(
        SharedFieldsCodec.toModel(from.getCall()),
        new FileId(from.getFile()),
        new ChunkHandle(from.getSpare()),
        ProtoCodec.toModel(from.getPredecessorSeal()),
        from.getUsable(),
        from.getWallMillis());
  }

  private static OperationProto.CloseFile toProto(Operation.CloseFile o) {
    OperationProto.CloseFile.Builder to =
        OperationProto.CloseFile.newBuilder()
            .setCall(SharedFieldsCodec.toProto(o.call()))
            .setFile(o.file().value())
            .setOpenNumber(o.openNumber())
            .setEndSession(o.endSession())
            .setWallMillis(o.wallMillis());
    o.sealed()
        .ifPresent(
            it -> to.setSealedChunk(it.chunk().value()).setSeal(ProtoCodec.toProto(it.seal())));
    o.publication().ifPresent(it -> to.setPublication(ProtoCodec.toProto(it)));
    o.writtenMillis().ifPresent(to::setWrittenMillis);
    return to.build();
  }

  static Operation toModel(OperationProto.CloseFile from) {
    return new Operation.CloseFile(
        SharedFieldsCodec.toModel(from.getCall()),
        new FileId(from.getFile()),
        from.getOpenNumber(),
        from.hasSeal()
            ? Optional.of(
                new SealedChunk(
                    new ChunkHandle(from.getSealedChunk()), ProtoCodec.toModel(from.getSeal())))
            : Optional.empty(),
        ProtoCodec.optional(from.hasPublication(), from.getPublication(), ProtoCodec::toModel),
        from.getEndSession(),
        from.getWallMillis(),
        from.hasWrittenMillis() ? Optional.of(from.getWrittenMillis()) : Optional.empty());
  }

  private static OperationProto.ChangePath toProto(Operation.ChangePath o) {
    return OperationProto.ChangePath.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setPath(o.path().text())
        .setChange(PathChangeCodec.toProto(o.change()))
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.ChangePath from) {
    PathChange change = PathChangeCodec.toModel(from.getChange());
    // A master of release 0.7 ignores the time of a single quota change, and all must agree.
    long wallMillis = change instanceof PathChange.SetQuota ? 0 : from.getWallMillis();
    return new Operation.ChangePath(
        SharedFieldsCodec.toModel(from.getCall()),
        new FilePath(from.getPath()),
        change,
        wallMillis);
  }

  static OperationProto.ReserveChunks toProto(Operation.ReserveChunks o) {
    return OperationProto.ReserveChunks.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setCount(o.count())
        .addAllPlacements(each(o.placements(), SharedFieldsCodec::toProto))
        .build();
  }

  static Operation toModel(OperationProto.ReserveChunks from) {
    return new Operation.ReserveChunks(
        SharedFieldsCodec.toModel(from.getCall()),
        from.getCount(),
        each(from.getPlacementsList(), SharedFieldsCodec::toModel));
  }

  static OperationProto.WriteFiles toProto(Operation.WriteFiles o) {
    return OperationProto.WriteFiles.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setBatch(SmallFilesCodec.toProto(o.batch()))
        .setNoSpace(o.noSpace())
        .setWallMillis(o.wallMillis())
        .setTerm(o.term())
        .build();
  }

  static Operation toModel(OperationProto.WriteFiles from) {
    return new Operation.WriteFiles(
        SharedFieldsCodec.toModel(from.getCall()),
        SmallFilesCodec.toModel(from.getBatch()),
        from.getNoSpace(),
        from.getWallMillis(),
        from.getTerm());
  }

  private static OperationProto.Truncate toProto(Operation.Truncate o) {
    return OperationProto.Truncate.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setFile(o.file().value())
        .setLengthBytes(o.lengthBytes())
        .setSkipTrash(o.skipTrash())
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.Truncate from) {
    return new Operation.Truncate(
        SharedFieldsCodec.toModel(from.getCall()),
        new FileId(from.getFile()),
        from.getLengthBytes(),
        from.getSkipTrash(),
        from.getWallMillis());
  }

  private static OperationProto.MakeHole toProto(Operation.MakeHole o) {
    return OperationProto.MakeHole.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setFile(o.file().value())
        .setChange(DetailsCodec.toProto(o.change()))
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.MakeHole from) {
    return new Operation.MakeHole(
        SharedFieldsCodec.toModel(from.getCall()),
        new FileId(from.getFile()),
        DetailsCodec.toModel(from.getChange()),
        from.getWallMillis());
  }

  private static OperationProto.OpenExclusive toProto(Operation.OpenExclusive o) {
    return OperationProto.OpenExclusive.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setPath(o.path().text())
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.OpenExclusive from) {
    return new Operation.OpenExclusive(
        SharedFieldsCodec.toModel(from.getCall()),
        new FilePath(from.getPath()),
        from.getWallMillis());
  }

  private static OperationProto.RecoverLease toProto(Operation.RecoverLease o) {
    return OperationProto.RecoverLease.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setPath(o.path().text())
        .build();
  }

  static Operation toModel(OperationProto.RecoverLease from) {
    return new Operation.RecoverLease(
        SharedFieldsCodec.toModel(from.getCall()), new FilePath(from.getPath()));
  }

  private static OperationProto.Concat toProto(Operation.Concat o) {
    return OperationProto.Concat.newBuilder()
        .setCall(SharedFieldsCodec.toProto(o.call()))
        .setTarget(o.target().text())
        .addAllSources(o.sources().stream().map(FilePath::text).toList())
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.Concat from, boolean countsMoves) {
    return new Operation.Concat(
        SharedFieldsCodec.toModel(from.getCall()),
        new FilePath(from.getTarget()),
        from.getSourcesList().stream().map(FilePath::new).toList(),
        from.getWallMillis(),
        countsMoves);
  }

  static OperationProto.EmptyTrash toProto(Operation.EmptyTrash o) {
    OperationProto.EmptyTrash.Builder to =
        OperationProto.EmptyTrash.newBuilder().setDeletedBeforeMillis(o.deletedBeforeMillis());
    o.call().ifPresent(call -> to.setCall(SharedFieldsCodec.toProto(call)));
    return to.build();
  }

  static Operation toModel(OperationProto.EmptyTrash from) {
    return new Operation.EmptyTrash(
        from.hasCall() ? Optional.of(SharedFieldsCodec.toModel(from.getCall())) : Optional.empty(),
        from.getDeletedBeforeMillis());
  }

  static OperationProto.EvictVersions toProto(Operation.EvictVersions o) {
    return OperationProto.EvictVersions.newBuilder().addAllDeletions(o.deletions()).build();
  }

  static OperationProto.PurgeFiles toProto(Operation.PurgeFiles o) {
    return OperationProto.PurgeFiles.newBuilder()
        .addAllFiles(each(o.files(), FileId::value))
        .build();
  }

  static Operation toModel(OperationProto.PurgeFiles from) {
    return new Operation.PurgeFiles(each(from.getFilesList(), FileId::new));
  }
}
