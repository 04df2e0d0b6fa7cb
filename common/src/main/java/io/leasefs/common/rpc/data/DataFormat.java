package io.leasefs.common.rpc.data;

import io.leasefs.common.api.Frame;

/**
 * The wire format of the data protocol, big-endian. A connection carries one call at a time, so TCP
 * provides the flow control, and closing the connection cancels the call.
 *
 * <pre>
 * client: 0xD1 [TLS handshake] token[16] packet*
 * server:      [TLS handshake] 0x01      packet*
 * packet: type:1 headerLength:3 payloadLength:4 header[headerLength] payload[payloadLength]
 * </pre>
 */
public final class DataFormat {
  /** Starts neither a TLS handshake nor a direct read. */
  public static final byte PREFACE = (byte) 0xD1;

  static final int PREFIX_BYTES = 8;

  /** The limit on a packet's header and payload together. */
  public static final int MAX_PACKET_BYTES = Frame.MAX_PAYLOAD + (256 << 10);

  /** The limit for a master's replies instead: the largest length that a header can have. */
  static final int MAX_REPLY_BYTES = (1 << 24) - 1;

  /** The type of a packet. Only a {@link #MESSAGE} has a payload. */
  public enum PacketType {
    /** Starts a call. The header is the full gRPC method name, in ASCII. */
    OPEN(1),
    /** The header is the method's protobuf message, or its {@code header} field if it has data. */
    MESSAGE(2),
    /** The client sends no more messages in this call. */
    END(3),
    /** The server ends the call. The header is a {@code google.rpc.Status}. */
    CLOSE(4),
    /**
     * Shows that the sender is alive. It has no reply. With a header of one byte, it also shows
     * that a long packet is arriving.
     */
    PING(5);

    public final int code;

    PacketType(int code) {
      this.code = code;
    }
  }

  private DataFormat() {}
}
