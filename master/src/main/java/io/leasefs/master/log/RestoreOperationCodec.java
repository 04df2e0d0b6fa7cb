package io.leasefs.master.log;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.proto.v1.OperationProto;
import java.util.Optional;

/** Converts the operations that follow a restore to and from their messages. */
final class RestoreOperationCodec {
  private RestoreOperationCodec() {}

  static OperationProto encode(Operation.RestoreOperation operation) {
    OperationProto.Builder to = OperationProto.newBuilder();
    return switch (operation) {
      case Operation.MarkRestored o ->
          to.setMarkRestored(OperationProto.MarkRestored.getDefaultInstance()).build();
      case Operation.AdoptReplicas o -> to.setAdoptReplicas(toProto(o)).build();
      case Operation.AdoptReplacement o -> to.setAdoptReplacement(toProto(o)).build();
      case Operation.AcceptMixedFiles o -> to.setAcceptMixedFiles(toProto(o)).build();
      case Operation.DisownReplicas o -> to.setDisownReplicas(toProto(o)).build();
    };
  }

  private static OperationProto.AdoptReplicas toProto(Operation.AdoptReplicas o) {
    OperationProto.AdoptReplicas.Builder to =
        OperationProto.AdoptReplicas.newBuilder()
            .setChunk(o.chunk().value())
            .setVersion(o.version())
            .setCommittedSerial(o.committedSerial())
            .setLengthBytes(o.lengthBytes())
            .setWallMillis(o.wallMillis());
    o.seal().ifPresent(seal -> to.setSeal(ProtoCodec.toProto(seal)));
    o.members().forEach(member -> to.addMembers(ProtoCodec.toProto(member)));
    return to.build();
  }

  static Operation.AdoptReplicas toModel(OperationProto.AdoptReplicas from) {
    return new Operation.AdoptReplicas(
        new ChunkHandle(from.getChunk()),
        from.getVersion(),
        from.getCommittedSerial(),
        from.getLengthBytes(),
        from.hasSeal() ? Optional.of(ProtoCodec.toModel(from.getSeal())) : Optional.empty(),
        from.getMembersList().stream().map(ProtoCodec::toModel).toList(),
        from.getWallMillis());
  }

  private static OperationProto.DisownReplicas toProto(Operation.DisownReplicas o) {
    return OperationProto.DisownReplicas.newBuilder().setChunk(o.chunk().value()).build();
  }

  static Operation toModel(OperationProto.DisownReplicas from) {
    return new Operation.DisownReplicas(new ChunkHandle(from.getChunk()));
  }

  private static OperationProto.AcceptMixedFiles toProto(Operation.AcceptMixedFiles o) {
    return OperationProto.AcceptMixedFiles.newBuilder().setPath(o.path().text()).build();
  }

  static Operation toModel(OperationProto.AcceptMixedFiles from) {
    return new Operation.AcceptMixedFiles(new FilePath(from.getPath()));
  }

  private static OperationProto.AdoptReplacement toProto(Operation.AdoptReplacement o) {
    return OperationProto.AdoptReplacement.newBuilder()
        .setFile(o.file().value())
        .setIndex(o.index())
        .setLost(o.lost().value())
        .setReplicas(toProto(o.replicas()))
        .setUnconfirmed(o.unconfirmed())
        .build();
  }

  static Operation toModel(OperationProto.AdoptReplacement from) {
    return new Operation.AdoptReplacement(
        new FileId(from.getFile()),
        from.getIndex(),
        new ChunkHandle(from.getLost()),
        toModel(from.getReplicas()),
        from.getUnconfirmed());
  }
}
