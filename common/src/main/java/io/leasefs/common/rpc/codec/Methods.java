package io.leasefs.common.rpc.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.leasefs.proto.v1.ChunkServiceGrpc;
import io.leasefs.proto.v1.LockServiceGrpc;
import io.leasefs.proto.v1.MasterServiceGrpc;
import java.util.Objects;

/** What clients and servers both need to know about a generated gRPC method. */
public final class Methods {
  /** The most calls that a client keeps outstanding on one batch stream. */
  public static final int MAX_BATCHED_CALLS = 256;

  private static final String SYNC = ChunkServiceGrpc.SERVICE_NAME + "/Sync";

  private Methods() {}

  /** Returns the method's name without its service. */
  public static String name(MethodDescriptor<?, ?> method) {
    return String.valueOf(method.getBareMethodName());
  }

  /** Whether calls of this method may be batched. */
  public static boolean isBatched(MethodDescriptor<?, ?> method) {
    return method.getType() == MethodDescriptor.MethodType.UNARY
        && (MasterServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
            || LockServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
            || SYNC.equals(method.getFullMethodName()));
  }

  /** Returns the default instance of a generated method's request or response. */
  public static <T> T emptyMessage(MethodDescriptor.Marshaller<T> marshaller) {
    return Objects.requireNonNull(
        ((MethodDescriptor.PrototypeMarshaller<T>) marshaller).getMessagePrototype());
  }

  /** Parses a message of a generated method without going through an input stream. */
  public static <T> T parse(MethodDescriptor.Marshaller<T> marshaller, ByteString bytes)
      throws InvalidProtocolBufferException {
    var typed = (MethodDescriptor.PrototypeMarshaller<T>) marshaller;
    MessageLite prototype = (MessageLite) emptyMessage(marshaller);
    return typed.getMessageClass().cast(prototype.getParserForType().parseFrom(bytes));
  }
}
