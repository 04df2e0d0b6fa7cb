package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.Choices;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.proto.v1.ChoicesProto;
import io.leasefs.proto.v1.FileDefaultsProto;
import java.util.Optional;

/** Converts file defaults and the choices that override them, for RPCs and for the master's log. */
public final class FileDefaultsCodec {
  private FileDefaultsCodec() {}

  static FileDefaultsProto toProto(FileDefaults value) {
    return FileDefaultsProto.newBuilder()
        .setReplication(value.replication())
        .setChunkBytes(value.chunkBytes())
        .setDurability(ProtoCodec.toProto(value.durability()))
        .setReplicatedByChoice(value.durability() == Durability.REPLICATED)
        .build();
  }

  static FileDefaults toModel(FileDefaultsProto from) {
    return new FileDefaults(
        from.getReplication(),
        from.getChunkBytes(),
        ProtoCodec.toModel(from.getDurability(), !from.getReplicatedByChoice()));
  }

  public static ChoicesProto toProto(Choices value) {
    return ChoicesProto.newBuilder()
        .setReplication(value.replication())
        .setChunkBytes(value.chunkBytes())
        .setDurability(value.durability())
        .build();
  }

  public static Optional<Choices> toModel(boolean present, ChoicesProto from) {
    return present
        ? Optional.of(
            new Choices(from.getReplication(), from.getChunkBytes(), from.getDurability()))
        : Optional.empty();
  }
}
