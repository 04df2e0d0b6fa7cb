package io.leasefs.master.log;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.proto.v1.OperationBatchProto;
import java.util.ArrayList;
import java.util.List;

/** The data of a log entry: a batch of operations or, before directory format 5, a single one. */
public final class LogEntryCodec {
  private LogEntryCodec() {}

  static byte[] encode(List<byte[]> operations) {
    OperationBatchProto.Builder batch = OperationBatchProto.newBuilder();
    for (byte[] operation : operations) {
      batch.addOperations(UnsafeByteOperations.unsafeWrap(operation));
    }
    return batch.build().toByteArray();
  }

  /** Throws CORRUPT unless this version knows every operation in the entry. */
  public static List<Operation> decode(byte[] entry) {
    OperationBatchProto batch;
    try {
      batch = OperationBatchProto.parseFrom(entry);
    } catch (InvalidProtocolBufferException e) {
      throw new LeaseFsException(ErrorCode.CORRUPT, "not a log entry: " + e.getMessage(), null, e);
    }
    if (batch.getOperationsCount() == 0) {
      return List.of(OperationCodec.decode(entry));
    }
    List<Operation> operations = new ArrayList<>(batch.getOperationsCount());
    for (ByteString operation : batch.getOperationsList()) {
      operations.add(OperationCodec.decode(operation.toByteArray()));
    }
    return operations;
  }
}
