package io.leasefs.common.rpc.codec;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.MethodDescriptor;
import io.leasefs.common.rpc.data.DataConnection;
import io.leasefs.common.rpc.data.DataFormat.PacketType;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.proto.v1.ChunkServiceGrpc;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Set;

/** Which gRPC methods the data protocol carries, and how their messages become packets. */
public final class DataMessages {
  public static final byte[] NO_HEADER = {};

  private static final Set<String> METHODS =
      Set.of("Mutate", "Peer", "Copy", "Sync", "StoreChunks");

  private static final Set<String> BULK_METHODS =
      Set.of("Mutate", "Peer", "Copy", "Read", "StoreChunks");

  private DataMessages() {}

  public static boolean carries(MethodDescriptor<?, ?> method) {
    return ChunkServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
        && METHODS.contains(Methods.name(method));
  }

  /**
   * Whether the method's messages may contain file data, so that others must not queue behind them.
   */
  public static boolean isBulk(MethodDescriptor<?, ?> method) {
    return ChunkServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
        && BULK_METHODS.contains(Methods.name(method));
  }

  /** Adds a message to the connection's packets, and returns its size. */
  public static int send(DataConnection connection, Object message) {
    if (message instanceof Envelope<?> envelope) {
      byte[] header = envelope.header().toByteArray();
      int bytes = header.length + envelope.payloadBytes();
      envelope.write(payload -> connection.send(PacketType.MESSAGE, header, payload));
      return bytes;
    }
    MessageLite whole = (MessageLite) message;
    connection.sendMessage(whole);
    return whole.getSerializedSize();
  }

  /** Parses a received message. The payload is released if that fails. */
  @SuppressWarnings("unchecked") // T is the marshaller's envelope type.
  public static <T> T parse(
      MethodDescriptor.Marshaller<T> marshaller, byte[] header, ByteBuffer payload)
      throws ProtocolException {
    try {
      if (marshaller instanceof EnvelopeMarshaller<?> envelopes) {
        return (T) envelopes.parse(header, payload);
      }
      if (!payload.hasRemaining()) {
        return Methods.parse(marshaller, UnsafeByteOperations.unsafeWrap(header));
      }
      throw new InvalidProtocolBufferException("unexpected payload");
    } catch (InvalidProtocolBufferException e) {
      PayloadPool.release(payload);
      throw new ProtocolException("malformed message: " + e.getMessage());
    }
  }
}
