package io.leasefs.common.rpc.data;

import io.leasefs.common.rpc.tls.TlsChannel;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * Either end of a connection to a direct port, with or without TLS. Both protocols receive and send
 * their frames through it. One thread may receive while another sends.
 */
public final class FramedSocket implements PacketReader.Source {
  /** The server's first byte to a caller that it admits. */
  public static final byte ADMITTED = 1;

  /** Waits until a non-blocking socket may have more bytes. */
  public interface Wait {
    Wait BLOCKING = () -> {};

    void await() throws IOException;
  }

  /** Writes to the socket. Each method consumes its buffers. */
  public interface Output extends TlsChannel.Output {
    /** Writes both buffers with one system call, if the socket takes them. */
    void write(ByteBuffer first, ByteBuffer second) throws IOException;
  }

  private final SocketChannel socket;
  private final Output output;
  private final ByteBuffer received;
  private final @Nullable TlsChannel tls;

  /**
   * @param received takes the incoming bytes; over TLS it needs room for a record after a frame
   * @param tls writes to {@code output}; null for plaintext
   */
  public FramedSocket(
      SocketChannel socket, Output output, ByteBuffer received, @Nullable TlsChannel tls) {
    this.socket = socket;
    this.output = output;
    this.received = received.limit(0);
    this.tls = tls;
  }

  /** Returns an output that keeps nothing, and so fails if a non-blocking socket is full. */
  public static Output unbuffered(SocketChannel socket) {
    return new Output() {
      @Override
      public void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
          checkProgress(socket.write(bytes));
        }
      }

      @Override
      public void write(ByteBuffer first, ByteBuffer second) throws IOException {
        ByteBuffer[] both = {first, second};
        while (first.hasRemaining() || second.hasRemaining()) {
          checkProgress(socket.write(both));
        }
      }

      private void checkProgress(long written) throws IOException {
        if (written == 0 && !socket.isBlocking()) {
          throw new IOException("the peer does not read");
        }
      }
    };
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    return tls == null ? socket.read(target) : tls.read(target);
  }

  /** Returns the receive buffer once at least this many bytes remain. The socket must block. */
  public ByteBuffer receive(int bytes) throws IOException {
    return receive(bytes, received.capacity(), Wait.BLOCKING);
  }

  /** Like {@link #receive(int)}, for any socket. It buffers no more than {@code maxBytes}. */
  public ByteBuffer receive(int bytes, int maxBytes, Wait wait) throws IOException {
    if (received.remaining() >= bytes) {
      return received;
    }
    received.compact().limit(maxBytes);
    while (received.position() < bytes) {
      int count = read(received);
      if (count < 0) {
        throw new EOFException("the peer closed the connection");
      } else if (count == 0) {
        wait.await();
      }
    }
    return received.flip();
  }

  /** Whether the next frame has begun to arrive. The socket must block. */
  public boolean hasInput() throws IOException {
    return received.hasRemaining()
        || (tls != null && tls.hasInput())
        || socket.socket().getInputStream().available() > 0;
  }

  /** Sends a frame. */
  public void send(ByteBuffer frame) throws IOException {
    if (tls == null) {
      output.write(frame);
    } else {
      tls.write(frame);
      tls.flush();
    }
  }

  /** Sends a frame that has two parts. */
  public void send(ByteBuffer header, ByteBuffer body) throws IOException {
    if (tls != null) {
      tls.write(header);
      send(body);
    } else if (body.hasRemaining()) {
      output.write(header, body);
    } else {
      output.write(header);
    }
  }

  /** Performs the TLS handshake, if any. The socket must block. */
  public void handshake() throws IOException {
    if (tls != null) {
      tls.beginHandshake();
      tls.finishHandshake(received.compact());
      received.flip();
    }
  }

  /** Tells the client that it may send requests. */
  public void admit() throws IOException {
    send(ByteBuffer.wrap(new byte[] {ADMITTED}));
  }

  public void awaitAdmission(Wait wait) throws IOException {
    if (receive(1, received.capacity(), wait).get() != ADMITTED) {
      throw new ProtocolException("the server does not speak the protocol of a direct port");
    }
  }

  /** Consumes a token, and fails unless it is the port's. */
  static void checkToken(ByteBuffer from, byte[] token) throws ProtocolException {
    byte[] given = new byte[token.length];
    from.get(given);
    if (!MessageDigest.isEqual(given, token)) {
      throw new ProtocolException("wrong token");
    }
  }

  /** Frees the memory of the TLS engine. The caller closes the socket. */
  public void release() {
    if (tls != null) {
      tls.close();
    }
  }
}
