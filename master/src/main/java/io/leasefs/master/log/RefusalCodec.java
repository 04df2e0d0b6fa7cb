package io.leasefs.master.log;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.proto.v1.OperationProto;

/**
 * Encodes a {@link Operation.RefuseRequest}. It is needed at every feature level, so it has the
 * form of a rename of the root, which every release rejects.
 */
final class RefusalCodec {
  private RefusalCodec() {}

  static OperationProto.Rename toProto(Operation.RefuseRequest operation) {
    OperationResult.Rejected result = operation.result();
    return OperationProto.Rename.newBuilder()
        .setCall(SharedFieldsCodec.toProto(operation.call()))
        .setFrom(FilePath.ROOT.text())
        .setTo(FilePath.ROOT.text())
        .setRefusal(
            OperationProto.Refusal.newBuilder()
                .setCode(result.code().name())
                .setReason(result.reason().name())
                .setMessage(result.message())
                .setPath(result.path()))
        .build();
  }

  static Operation toModel(OperationProto.Rename from) {
    OperationProto.Refusal refusal = from.getRefusal();
    ErrorCode code = ErrorCode.valueOf(refusal.getCode());
    ErrorReason reason = ErrorReason.decode(refusal.getReason(), code, refusal.getMessage());
    return new Operation.RefuseRequest(
        SharedFieldsCodec.toModel(from.getCall()),
        new OperationResult.Rejected(code, refusal.getMessage(), reason, refusal.getPath()));
  }
}
