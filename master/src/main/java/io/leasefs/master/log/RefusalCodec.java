package io.leasefs.master.log;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.proto.v1.OperationProto;

/** Encodes a {@link Operation.RefuseRequest}. */
final class RefusalCodec {

  private RefusalCodec() {}

  static OperationProto toProto(Operation.RefuseRequest operation) {
    OperationResult.Rejected result = operation.result();
    var call = SharedFieldsCodec.toProto(operation.call());
    var refusal =
        OperationProto.Refusal.newBuilder()
            .setCode(result.code().name())
            .setReason(result.reason().name())
            .setMessage(result.message())
            .setPath(result.path());
    OperationProto.Builder to = OperationProto.newBuilder();
    to.getRefuseRequestBuilder().setCall(call).setRefusal(refusal);
    return to.build();
  }

  static Operation toModel(OperationProto.RefuseRequest from) {
    return new Operation.RefuseRequest(
        SharedFieldsCodec.toModel(from.getCall()), toModel(from.getRefusal()));
  }

  private static OperationResult.Rejected toModel(OperationProto.Refusal refusal) {
    ErrorCode code = ErrorCode.valueOf(refusal.getCode());
    ErrorReason reason = ErrorReason.decode(refusal.getReason(), code, refusal.getMessage());
    return new OperationResult.Rejected(code, refusal.getMessage(), reason, refusal.getPath());
  }
}
