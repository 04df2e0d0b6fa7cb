package io.leasefs.common.rpc.codec;

import com.google.protobuf.MessageLite;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * A message of the form {@code {header = 1, bytes payload = 2}}, with a parsed header and the
 * payload in a buffer.
 *
 * <p>An outgoing payload is read during {@code send}, unless the call is still connecting. In that
 * case {@link #settle} copies it, so that the sender can reuse its buffer.
 */
public final class Envelope<H extends MessageLite> {
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  private final H header;
  private ByteBuffer payload;
  private boolean written;

  public Envelope(H header, ByteBuffer payload) {
    this.header = header;
    this.payload = payload;
  }

  static <H extends MessageLite> Envelope<H> of(H header) {
    return new Envelope<>(header, EMPTY);
  }

  public H header() {
    return header;
  }

  /** Returns the buffer of a received message; see {@code PayloadPool}. */
  public synchronized ByteBuffer payload() {
    return payload;
  }

  /** Returns the size of the payload. */
  public synchronized int payloadBytes() {
    return payload.remaining();
  }

  /** Passes a view of the payload to the writer. Call it at most once. */
  synchronized void write(Consumer<ByteBuffer> writer) {
    writer.accept(payload.duplicate());
    written = true;
    payload = EMPTY;
  }

  /** Copies the payload unless it has been written. */
  public synchronized void settle() {
    if (!written) {
      ByteBuffer copy = ByteBuffer.allocate(payload.remaining());
      copy.put(payload.duplicate()).flip();
      payload = copy;
    }
  }
}
