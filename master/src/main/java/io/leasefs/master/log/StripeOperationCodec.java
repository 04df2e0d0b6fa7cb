package io.leasefs.master.log;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.ErasureCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.proto.v1.DirectoryPolicyProto;
import io.leasefs.proto.v1.OperationProto;

/** Converts the operations of erasure coding to and from their messages. */
final class StripeOperationCodec {
  private StripeOperationCodec() {}

  static OperationProto toProto(Operation.StripeOperation operation) {
    OperationProto.Builder to = OperationProto.newBuilder();
    switch (operation) {
      case Operation.SetErasurePolicy o ->
          to.setSetErasurePolicy(ErasureCodec.toProto(o.directory(), o.policy()));
      case Operation.AddStripe o -> to.setAddStripe(message(o));
      case Operation.DissolveStripe o -> to.setDissolveStripe(o.stripe().value());
      case Operation.RemoveStripe o -> to.setRemoveStripe(o.stripe().value());
    }
    return to.build();
  }

  private static OperationProto.AddStripe message(Operation.AddStripe add) {
    var to =
        OperationProto.AddStripe.newBuilder()
            .setTerm(add.term())
            .setScheme(ErasureCodec.toProto(add.scheme()));
    for (Operation.AddStripe.Replica replica : add.replicas()) {
      to.addReplicasBuilder()
          .setChunk(replica.chunk().value())
          .setSeal(ProtoCodec.toProto(replica.seal()))
          .setMember(ProtoCodec.toProto(replica.member()));
    }
    return to.build();
  }

  static Operation toModel(DirectoryPolicyProto from) {
    return new Operation.SetErasurePolicy(
        new FilePath(from.getDirectory()), ErasureCodec.policy(from));
  }

  static Operation toModel(OperationProto.AddStripe from) {
    return new Operation.AddStripe(
        from.getTerm(),
        ErasureCodec.toModel(from.getScheme()),
        from.getReplicasList().stream()
            .map(one ->
                new Operation.AddStripe.Replica(
                    new ChunkHandle(one.getChunk()),
                    ProtoCodec.toModel(one.getSeal()),
                    ProtoCodec.toModel(one.getMember())))
            .toList());
  }
}
