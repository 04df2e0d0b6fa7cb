package io.leasefs.master.log;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.proto.v1.OperationBatchProto;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The data of a log entry: a batch of operations or, before directory format 5, a single one. */
public final class LogEntryCodec {
  // A batch has one field, and is coded without a builder because every change passes here twice.
  private static final int FIELD = OperationBatchProto.OPERATIONS_FIELD_NUMBER;
  private static final int TAG = (FIELD << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private LogEntryCodec() {}

  static byte[] encode(List<byte[]> operations) {
    int size = 0;
    for (byte[] operation : operations) {
      size += CodedOutputStream.computeByteArraySize(FIELD, operation);
    }
    byte[] entry = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(entry);
    try {
      for (byte[] operation : operations) {
        out.writeByteArray(FIELD, operation);
      }
    } catch (IOException e) {
      throw new IllegalStateException("a batch exceeds its computed size of " + size, e);
    }
    return entry;
  }

  /** Throws CORRUPT unless this version knows every operation in the entry. */
  public static List<Operation> decode(byte[] entry) {
    List<Operation> operations = new ArrayList<>();
    CodedInputStream in = CodedInputStream.newInstance(entry);
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (tag == TAG) {
          operations.add(OperationCodec.decode(in.readByteArray()));
        } else if (!in.skipField(tag)) {
          throw new InvalidProtocolBufferException("unexpected end of a group");
        }
      }
    } catch (IOException e) {
      throw new LeaseFsException(ErrorCode.CORRUPT, "not a log entry: " + e.getMessage(), null, e);
    }
    return operations.isEmpty() ? List.of(OperationCodec.decode(entry)) : operations;
  }
}
