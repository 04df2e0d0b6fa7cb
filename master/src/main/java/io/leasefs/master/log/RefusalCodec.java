package io.leasefs.master.log;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.proto.v1.OperationProto;

/**
 * Encodes a {@link Operation.RefuseRequest}. It is needed at every feature level, so it has the
 * form of an AddChunk for a missing file, for which every release stores a rejection. A form with a
 * path would not do: a snapshot can pause that, and then nothing is stored.
 */
final class RefusalCodec {
  private static final long UNUSED_FILE_ID = Long.MAX_VALUE;

  private RefusalCodec() {}

  static OperationProto.AddChunk toProto(Operation.RefuseRequest operation) {
    OperationResult.Rejected result = operation.result();
    return OperationProto.AddChunk.newBuilder()
        .setCall(SharedFieldsCodec.toProto(operation.call()))
        .setFile(UNUSED_FILE_ID)
        .setRefusal(
            OperationProto.Refusal.newBuilder()
                .setCode(result.code().name())
                .setReason(result.reason().name())
                .setMessage(result.message())
                .setPath(result.path()))
        .build();
  }

  static Operation toModel(OperationProto.AddChunk from) {
    OperationProto.Refusal refusal = from.getRefusal();
    ErrorCode code = ErrorCode.valueOf(refusal.getCode());
    ErrorReason reason = ErrorReason.decode(refusal.getReason(), code, refusal.getMessage());
    return new Operation.RefuseRequest(
        SharedFieldsCodec.toModel(from.getCall()),
        new OperationResult.Rejected(code, refusal.getMessage(), reason, refusal.getPath()));
  }
}
