package io.leasefs.common.rpc.data;

import io.leasefs.common.api.Frame;
import io.leasefs.common.rpc.data.DataFormat.PacketType;
import io.leasefs.common.rpc.tls.TlsChannel;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits a non-blocking stream into packets. Small packets share one read, and a large payload is
 * read straight into its pooled buffer. Used by one thread at a time.
 */
public final class PacketReader {
  /** Leaves room for a TLS record after an incomplete prefix. */
  public static final int BUFFER_BYTES = 20 << 10;

  private static final List<PacketType> TYPES = List.of(PacketType.values());
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  /** The stream to read from. */
  public interface Source {
    /** Returns the number of bytes read, 0 if none is available, or -1 at the end. */
    int read(ByteBuffer target) throws IOException;
  }

  /** Receives the packets. */
  public interface Receiver {
    /** While this is false, reading stops before the next {@link PacketType#MESSAGE}. */
    boolean wantsMessage();

    /** Bytes of a packet's header or payload have arrived. */
    default void onBytes(int count) {}

    /** The receiver owns the payload, even if it throws. */
    void onPacket(PacketType type, byte[] header, ByteBuffer payload) throws IOException;
  }

  /** Why {@link #read} returned. */
  public enum Stop {
    /** The source has no more bytes for now. */
    DRAINED,
    /** The receiver does not want the next message yet. */
    PAUSED,
    /** More may be ready, but other connections get a turn first. */
    YIELDED
  }

  private final Source source;
  private final boolean shortReadDrains;
  private final Payloads payloads;
  private final ByteBuffer buffer;

  // The incomplete packet; its type is null between packets.
  private @Nullable PacketType type;
  private ByteBuffer header = EMPTY;
  private ByteBuffer payload = EMPTY;
  private int reportedBytes;

  private boolean drained;
  private long bytesRead;
  private volatile int maxPacketBytes = DataFormat.MAX_PACKET_BYTES;

  /**
   * Creates a reader.
   *
   * @param shortReadDrains whether a read that does not fill its target means that the source is
   *     empty, which saves a system call per packet
   * @param buffer has {@link #BUFFER_BYTES}; its remaining bytes are the start of the stream
   */
  public PacketReader(
      Source source, boolean shortReadDrains, Payloads payloads, ByteBuffer buffer) {
    this.source = source;
    this.shortReadDrains = shortReadDrains;
    this.payloads = payloads;
    this.buffer = buffer;
  }

  /** Delivers the packets that have arrived. A long turn ends between packets if possible. */
  public Stop read(Receiver receiver) throws IOException {
    drained = false;
    long turnEnd = bytesRead + Frame.MAX_PAYLOAD;
    while (true) {
      if (type == null && buffer.remaining() >= DataFormat.PREFIX_BYTES && !begin(receiver)) {
        return Stop.PAUSED;
      }
      if (type != null && copyBuffered(receiver)) {
        deliver(type, receiver);
      } else if (drained) {
        return Stop.DRAINED;
      } else if (bytesRead >= turnEnd + (type == null ? 0 : DataFormat.MAX_PACKET_BYTES)) {
        return Stop.YIELDED;
      } else if (!receive()) {
        return Stop.DRAINED;
      }
    }
  }

  /** Returns false, and consumes nothing, if the packet is an unwanted message. */
  private boolean begin(Receiver receiver) throws ProtocolException {
    int first = buffer.getInt(buffer.position());
    int code = first >>> 24;
    int headerBytes = first & 0xffffff;
    int payloadBytes = buffer.getInt(buffer.position() + Integer.BYTES);
    if (code < 1 || code > TYPES.size()) {
      throw new ProtocolException("unknown packet type " + code);
    }
    PacketType next = TYPES.get(code - 1);
    if (payloadBytes < 0
        || payloadBytes > maxPacketBytes - headerBytes
        || (payloadBytes > 0 && next != PacketType.MESSAGE)) {
      throw new ProtocolException(
          "invalid lengths " + headerBytes + " and " + payloadBytes + " in a " + next + " packet");
    }
    if (next == PacketType.MESSAGE && !receiver.wantsMessage()) {
      return false;
    }
    buffer.position(buffer.position() + DataFormat.PREFIX_BYTES);
    type = next;
    header = ByteBuffer.allocate(headerBytes);
    payload = payloadBytes == 0 ? EMPTY : payloads.take(payloadBytes);
    return true;
  }

  /** Returns whether the packet is complete. */
  private boolean copyBuffered(Receiver receiver) {
    boolean complete = copyTo(header) && copyTo(payload);
    int arrived = header.position() + payload.position();
    receiver.onBytes(arrived - reportedBytes);
    reportedBytes = complete ? 0 : arrived;
    return complete;
  }

  private boolean copyTo(ByteBuffer target) {
    int count = Math.min(buffer.remaining(), target.remaining());
    if (count > 0) {
      target.put(target.position(), buffer, buffer.position(), count);
      target.position(target.position() + count);
      buffer.position(buffer.position() + count);
    }
    return !target.hasRemaining();
  }

  private void deliver(PacketType complete, Receiver receiver) throws IOException {
    byte[] headerBytes = header.array();
    ByteBuffer received = payload.flip();
    type = null;
    header = EMPTY;
    payload = EMPTY;
    receiver.onPacket(complete, headerBytes, received);
  }

  private boolean receive() throws IOException {
    boolean intoPayload =
        !header.hasRemaining()
            && payload.isDirect()
            && (shortReadDrains || payload.remaining() >= TlsChannel.RECORD_BYTES);
    ByteBuffer target = intoPayload ? payload : buffer.compact();
    int count = source.read(target);
    drained = shortReadDrains && target.hasRemaining();
    if (!intoPayload) {
      buffer.flip();
    }
    if (count < 0) {
      throw new EOFException("the peer closed the connection");
    }
    bytesRead += count;
    return count > 0;
  }

  void acceptLargeReplies() {
    maxPacketBytes = DataFormat.MAX_REPLY_BYTES;
  }

  boolean isWithinPacket() {
    return type != null;
  }

  long bytesRead() {
    return bytesRead;
  }

  /** Returns the payload of an incomplete packet to its pool. */
  public void close() {
    payloads.giveBack(payload);
    payload = EMPTY;
  }
}
