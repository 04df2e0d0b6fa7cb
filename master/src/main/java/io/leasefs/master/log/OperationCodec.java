package io.leasefs.master.log;

import com.google.protobuf.InvalidProtocolBufferException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.state.upgrade.OldTagCodec;
import io.leasefs.proto.v1.OperationProto;

/**
 * Encodes operations for the log ({@code log.proto}). An operation that cannot be decoded must stop
 * the process, because skipping it would make the masters diverge.
 */
public final class OperationCodec {
  private OperationCodec() {}

  public static byte[] encode(Operation operation) {
    return OperationTagCodec.toProto(operation).toByteArray();
  }

  /** Throws CORRUPT unless the bytes are an operation that this version knows. */
  public static Operation decode(byte[] bytes) {
    try {
      return OperationTagCodec.toModel(OldTagCodec.toCurrent(OperationProto.parseFrom(bytes)));
    } catch (InvalidProtocolBufferException | IllegalArgumentException | LeaseFsException e) {
      if (e instanceof LeaseFsException known && known.code() == ErrorCode.CORRUPT) {
        throw known;
      }
      throw new LeaseFsException(ErrorCode.CORRUPT, "not an operation: " + e.getMessage(), null, e);
    }
  }
}
