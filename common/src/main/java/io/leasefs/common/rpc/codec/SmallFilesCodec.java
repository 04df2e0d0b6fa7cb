package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.each;
import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import com.google.protobuf.UnsafeByteOperations;
import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles.Batch;
import io.leasefs.common.api.SmallFiles.BatchResult;
import io.leasefs.common.api.SmallFiles.Change;
import io.leasefs.common.api.SmallFiles.Chunk;
import io.leasefs.common.api.SmallFiles.Close;
import io.leasefs.common.api.SmallFiles.Content;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.api.SmallFiles.Failed;
import io.leasefs.common.api.SmallFiles.Outcome;
import io.leasefs.common.api.SmallFiles.Put;
import io.leasefs.common.api.SmallFiles.Reservation;
import io.leasefs.common.api.SmallFiles.Succeeded;
import io.leasefs.common.api.SmallFiles.Target;
import io.leasefs.common.api.SmallFiles.WriterMark;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.proto.v1.FileBatchProto;
import io.leasefs.proto.v1.ReservationProto;
import io.leasefs.proto.v1.StoreChunksRequest;
import io.leasefs.proto.v1.WriteFilesResponse;
import java.util.Optional;

/** Converts the messages of {@code small_files.proto}. */
public final class SmallFilesCodec {
  private SmallFilesCodec() {}

  public static ReservationProto toProto(Reservation value) {
    var to =
        ReservationProto.newBuilder()
            .setSession(value.session().value())
            .setFirstChunk(value.firstChunk().value())
            .setFirstFile(value.firstFile().value())
            .setCount(value.count())
            // A client of release 0.7 needs these two.
            .setForwards(true)
            .setSyncs(true);
    for (Target target : value.targets()) {
      to.addTargets(
          ReservationProto.Target.newBuilder()
              .setServer(target.server().name())
              .setDisk(target.disk().text())
              .setAddress(ProtoCodec.toProto(target.address())));
    }
    return to.build();
  }

  public static Reservation toModel(ReservationProto from) {
    return new Reservation(
        new SessionId(from.getSession()),
        new ChunkHandle(from.getFirstChunk()),
        new FileId(from.getFirstFile()),
        from.getCount(),
        each(from.getTargetsList(), SmallFilesCodec::toModel));
  }

  private static Target toModel(ReservationProto.Target from) {
    return new Target(
        new ServerId(from.getServer()),
        new DiskId(from.getDisk()),
        ProtoCodec.toModel(from.getAddress()));
  }

  public static StoreChunksRequest.Chunk toProto(Chunk value) {
    return StoreChunksRequest.Chunk.newBuilder()
        .setSpec(ProtoCodec.toProto(value.spec()))
        .setChecksum(value.checksum())
        .setContent(UnsafeByteOperations.unsafeWrap(value.content()))
        .setSync(value.sync())
        .build();
  }

  public static Chunk toModel(StoreChunksRequest.Chunk from) {
    return new Chunk(
        ProtoCodec.toModel(from.getSpec()),
        from.getChecksum(),
        from.getContent().asReadOnlyByteBuffer(),
        from.getSync());
  }

  public static FileBatchProto toProto(Batch value) {
    return FileBatchProto.newBuilder()
        .addAllChanges(each(value.changes(), SmallFilesCodec::changeToProto))
        .addAllReleased(each(value.released(), ChunkHandle::value))
        .setEndSession(value.endSession())
        .addAllMarks(each(value.marks(), SmallFilesCodec::markToProto))
        .build();
  }

  private static FileBatchProto.WriterMark markToProto(WriterMark value) {
    return FileBatchProto.WriterMark.newBuilder()
        .setFile(value.file().value())
        .setNumber(value.number())
        .setEnded(value.ended())
        .build();
  }

  public static Batch toModel(FileBatchProto from) {
    return new Batch(
        each(from.getChangesList(), SmallFilesCodec::toModel),
        each(from.getReleasedList(), ChunkHandle::new),
        from.getEndSession(),
        each(
            from.getMarksList(),
            mark -> new WriterMark(new FileId(mark.getFile()), mark.getNumber(), mark.getEnded())));
  }

  private static FileBatchProto.Change changeToProto(Change value) {
    var to = FileBatchProto.Change.newBuilder();
    if (value instanceof Create create) {
      to.setCreate(toProto(create));
    } else if (value instanceof Close close) {
      to.setClose(toProto(close));
    } else if (value instanceof PathChange.At at) {
      to.getAtPathBuilder()
          .setPath(at.path().text())
          .setChange(PathChangeCodec.toProto(at.change()));
    } else if (value instanceof ChangeGroup group) {
      to.getGroupBuilder().addAllMembers(each(group.members(), SmallFilesCodec::changeToProto));
    } else if (value instanceof Delegating.Changes changes) {
      to.getDelegatedBuilder()
          .setSession(changes.session().value())
          .addAllSteps(each(changes.steps(), SmallFilesCodec::toProto));
    } else if (value instanceof Delegating.Rewrite rewrite) {
      to.getRewriteBuilder()
          .setFile(rewrite.file().value())
          .setModifiedMillis(rewrite.modifiedMillis())
          .setKeepFormer(rewrite.keepFormer());
      rewrite.content().ifPresent(content -> to.getRewriteBuilder().setContent(toProto(content)));
    } else {
      to.setPut(toProto((Put) value));
    }
    return to.build();
  }

  private static Change toModel(FileBatchProto.Change from) {
    return switch (from.getChangeCase()) {
      case CREATE -> toModel(from.getCreate());
      case CLOSE -> toModel(from.getClose());
      case PUT -> toModel(from.getPut());
      case AT_PATH ->
          PathChangeCodec.toModel(from.getAtPath().getChange())
              .at(new FilePath(from.getAtPath().getPath()));
      case GROUP ->
          new ChangeGroup(each(from.getGroup().getMembersList(), SmallFilesCodec::toModel));
      case DELEGATED ->
          new Delegating.Changes(
              new SessionId(from.getDelegated().getSession()),
              each(from.getDelegated().getStepsList(), SmallFilesCodec::toModel));
      case REWRITE -> toModel(from.getRewrite());
      case CHANGE_NOT_SET -> throw ClusterCodec.unknown("file change");
    };
  }

  private static FileBatchProto.Step toProto(Delegating.Step value) {
    var to =
        FileBatchProto.Step.newBuilder()
            .setChange(changeToProto(value.change()))
            .setWallMillis(value.wallMillis());
    value
        .created()
        .ifPresent(inode ->
            to.getCreatedBuilder()
                .setId(inode.id().value())
                .setOwner(inode.owner())
                .setGroup(inode.group())
                .setChangedMillis(inode.changedMillis()));
    return to.build();
  }

  private static Delegating.Step toModel(FileBatchProto.Step from) {
    FileBatchProto.NewInode inode = from.getCreated();
    return new Delegating.Step(
        toModel(from.getChange()),
        from.getWallMillis(),
        from.hasCreated()
            ? Optional.of(
                new Delegating.NewInode(
                    new FileId(inode.getId()),
                    inode.getOwner(),
                    inode.getGroup(),
                    inode.getChangedMillis()))
            : Optional.empty());
  }

  private static Delegating.Rewrite toModel(FileBatchProto.Rewrite from) {
    return new Delegating.Rewrite(
        new FileId(from.getFile()),
        optional(from.hasContent(), from.getContent(), SmallFilesCodec::toModel),
        from.getModifiedMillis(),
        from.getKeepFormer());
  }

  private static FileBatchProto.Create toProto(Create value) {
    var to = FileBatchProto.Create.newBuilder();
    value.choices().map(FileDefaultsCodec::toProto).ifPresent(to::setChoices);
    return to.setPath(value.path().text())
        .setParents(value.parents())
        .setReplication(value.replication())
        .setChunkBytes(value.chunkBytes())
        .setDurability(ProtoCodec.toProto(value.durability()))
        .setSyncOnClose(value.durability() == Durability.ON_CLOSE)
        .setMode(value.mode())
        .setExclusive(value.exclusive())
        .setOverwrite(value.overwrite())
        .build();
  }

  private static Create toModel(FileBatchProto.Create from) {
    return new Create(
        new FilePath(from.getPath()),
        from.getParents(),
        from.getReplication(),
        from.getChunkBytes(),
        ProtoCodec.toModel(from.getDurability(), from.getSyncOnClose()),
        from.getMode(),
        from.getExclusive(),
        from.getOverwrite(),
        FileDefaultsCodec.toModel(from.hasChoices(), from.getChoices()));
  }

  private static FileBatchProto.Close toProto(Close value) {
    var to =
        FileBatchProto.Close.newBuilder()
            .setFile(value.file().value())
            .setExclusive(value.exclusive())
            .setOpenNumber(value.openNumber());
    value.content().ifPresent(content -> to.setContent(toProto(content)));
    value.publication().ifPresent(name -> to.setPublication(ProtoCodec.toProto(name)));
    value.writtenMillis().ifPresent(to::setWrittenMillis);
    return to.build();
  }

  private static Close toModel(FileBatchProto.Close from) {
    return new Close(
        new FileId(from.getFile()),
        from.getOpenNumber(),
        optional(from.hasContent(), from.getContent(), SmallFilesCodec::toModel),
        optional(from.hasPublication(), from.getPublication(), ProtoCodec::toModel),
        from.getExclusive(),
        from.hasWrittenMillis() ? Optional.of(from.getWrittenMillis()) : Optional.empty());
  }

  private static FileBatchProto.Put toProto(Put value) {
    var to =
        FileBatchProto.Put.newBuilder().setFile(toProto(value.file())).setReplace(value.replace());
    value.content().ifPresent(content -> to.setContent(toProto(content)));
    value.modifiedMillis().ifPresent(to::setModifiedMillis);
    if (!value.options().isNone()) {
      to.setOptions(DetailsCodec.toProto(value.options()));
    }
    return to.build();
  }

  private static Put toModel(FileBatchProto.Put from) {
    return new Put(
        toModel(from.getFile()),
        optional(from.hasContent(), from.getContent(), SmallFilesCodec::toModel),
        from.getReplace(),
        from.hasModifiedMillis() ? Optional.of(from.getModifiedMillis()) : Optional.empty(),
        DetailsCodec.toModel(from.getOptions()));
  }

  private static FileBatchProto.Content toProto(Content value) {
    return FileBatchProto.Content.newBuilder()
        .setChunk(value.chunk().value())
        .setLengthBytes(value.lengthBytes())
        .setChecksum(value.checksum())
        .build();
  }

  private static Content toModel(FileBatchProto.Content from) {
    return new Content(new ChunkHandle(from.getChunk()), from.getLengthBytes(), from.getChecksum());
  }

  public static WriteFilesResponse toProto(BatchResult value) {
    return WriteFilesResponse.newBuilder()
        .setSession(value.session().value())
        .setOpenNumber(value.openNumber())
        .addAllOutcomes(each(value.outcomes(), SmallFilesCodec::toProto))
        .build();
  }

  public static BatchResult toModel(WriteFilesResponse from) {
    return new BatchResult(
        new SessionId(from.getSession()),
        from.getOpenNumber(),
        each(from.getOutcomesList(), SmallFilesCodec::toModel));
  }

  private static WriteFilesResponse.Outcome toProto(Outcome value) {
    var to = WriteFilesResponse.Outcome.newBuilder();
    return value instanceof Failed failed
        ? to.setCode(ProtoCodec.toProto(failed.code()))
            .setMessage(failed.message())
            .setReason(failed.reason().name())
            .setPath(failed.path())
            .build()
        : to.setStatus(ProtoCodec.toProto(((Succeeded) value).status())).build();
  }

  private static Outcome toModel(WriteFilesResponse.Outcome from) {
    if (from.hasStatus()) {
      return new Succeeded(ProtoCodec.toModel(from.getStatus()));
    }
    ErrorCode code = ProtoCodec.toModel(from.getCode());
    ErrorReason reason = ErrorReason.decode(from.getReason(), code, from.getMessage());
    return new Failed(code, from.getMessage(), reason, from.getPath());
  }
}
