package io.leasefs.master.log;

import io.leasefs.common.api.MirrorApi.Transition;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.MirrorStepCodec;
import io.leasefs.proto.v1.OperationProto;

/** Translates the operations on mirrored directories. */
final class MirrorOperationCodec {
  private MirrorOperationCodec() {}

  static OperationProto toProto(Operation.MirrorOperation operation) {
    OperationProto.Builder to = OperationProto.newBuilder();
    return switch (operation) {
      case Operation.ChangeMirror o -> to.setChangeMirror(message(o)).build();
      case Operation.ExpireSiteLease o -> to.setExpireSiteLease(message(o)).build();
      case Operation.DrainMirror o -> to.setDrainMirror(o.directory().text()).build();
    };
  }

  private static OperationProto.ChangeMirror message(Operation.ChangeMirror operation) {
    Transition transition = operation.transition();
    return OperationProto.ChangeMirror.newBuilder()
        .setCall(SharedFieldsCodec.toProto(operation.call()))
        .setDirectory(transition.directory().text())
        .setEpoch(transition.epoch())
        .setToken(transition.token())
        .setStep(MirrorStepCodec.toProto(transition.step()))
        .setWallMillis(operation.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.ChangeMirror from) {
    return new Operation.ChangeMirror(
        SharedFieldsCodec.toModel(from.getCall()),
        new Transition(
            new FilePath(from.getDirectory()),
            from.getEpoch(),
            from.getToken(),
            MirrorStepCodec.toModel(from.getStep())),
        from.getWallMillis());
  }

  private static OperationProto.ExpireSiteLease message(Operation.ExpireSiteLease operation) {
    return OperationProto.ExpireSiteLease.newBuilder()
        .setTerm(operation.term())
        .setDirectory(operation.directory().text())
        .setLease(operation.lease())
        .build();
  }

  static Operation toModel(OperationProto.ExpireSiteLease from) {
    return new Operation.ExpireSiteLease(
        from.getTerm(), new FilePath(from.getDirectory()), from.getLease());
  }
}
