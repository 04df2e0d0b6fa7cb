package io.leasefs.common.rpc.data;

import io.leasefs.common.api.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;

/**
 * Writes to a non-blocking socket on the caller's thread, and keeps a copy of what the socket does
 * not take. Callers bound that backlog by waiting while {@link #isBlocked}. Thread-safe.
 */
final class SocketOutput implements FramedSocket.Output {
  /** A short remainder is kept in pieces of this size, so that it occupies no large buffer. */
  private static final int PIECE_BYTES = 64 << 10;

  private final SocketChannel socket;
  private final Payloads payloads;
  private final Runnable onBlocked;

  // Guarded by this.
  private final ArrayDeque<ByteBuffer> backlog = new ArrayDeque<>();
  private boolean closed;

  private volatile boolean blocked;

  /** {@code onBlocked} must arrange for {@link #drain} to run when the socket has room. */
  SocketOutput(SocketChannel socket, Payloads payloads, Runnable onBlocked) {
    this.socket = socket;
    this.payloads = payloads;
    this.onBlocked = onBlocked;
  }

  boolean isBlocked() {
    return blocked;
  }

  /** Consumes a direct buffer. */
  @Override
  public synchronized void write(ByteBuffer source) throws IOException {
    if (mayWrite()) {
      socket.write(source);
    }
    keep(source);
  }

  /** Consumes a direct buffer and then any buffer, with one system call. */
  @Override
  public synchronized void write(ByteBuffer first, ByteBuffer second) throws IOException {
    if (!mayWrite()) {
      keep(first);
      keep(second);
      return;
    }
    // The JDK would copy a heap buffer to native memory that the calling thread then keeps.
    boolean copied = !second.isDirect();
    ByteBuffer body = copied ? payloads.take(second.remaining()).put(second).flip() : second;
    try {
      if (body.isDirect()) {
        socket.write(new ByteBuffer[] {first, body});
      }
      keep(first);
      keep(body);
    } finally {
      if (copied) {
        payloads.giveBack(body);
      }
    }
  }

  private boolean mayWrite() throws ClosedChannelException {
    if (closed) {
      throw new ClosedChannelException();
    }
    return !blocked;
  }

  private void keep(ByteBuffer rest) {
    while (rest.hasRemaining()) {
      int limit = rest.remaining() < Frame.MAX_PAYLOAD / 4 ? PIECE_BYTES : Frame.MAX_PAYLOAD;
      int count = Math.min(rest.remaining(), limit);
      backlog.add(payloads.take(count).put(rest.slice(rest.position(), count)).flip());
      rest.position(rest.position() + count);
    }
    if (!blocked && !backlog.isEmpty()) {
      blocked = true;
      onBlocked.run();
    }
  }

  /** Writes as much of the backlog as the socket takes, and returns whether that was all. */
  synchronized boolean drain() throws IOException {
    for (ByteBuffer next = backlog.peek(); next != null; next = backlog.peek()) {
      socket.write(next);
      if (next.hasRemaining()) {
        return false;
      }
      payloads.giveBack(backlog.remove());
    }
    blocked = false;
    return true;
  }

  /** Discards the backlog. */
  synchronized void close() {
    closed = true;
    backlog.forEach(payloads::giveBack);
    backlog.clear();
  }
}
