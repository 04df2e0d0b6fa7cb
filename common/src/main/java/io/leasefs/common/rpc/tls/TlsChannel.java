package io.leasefs.common.rpc.tls;

import io.netty.util.ReferenceCountUtil;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;

/**
 * Runs an {@link SSLEngine} over a socket on the calling thread, with as many records per system
 * call as its buffers hold. It sends no close_notify, so the protocol above it must detect
 * truncation. One thread may read while another writes, and any thread may close it.
 */
public final class TlsChannel implements AutoCloseable {
  /** Room for any one record, encrypted or not. */
  public static final int RECORD_BYTES = 17 << 10;

  /** Takes encrypted bytes. */
  public interface Output {
    /** Consumes the whole buffer. */
    void write(ByteBuffer records) throws IOException;
  }

  private final SocketChannel socket;
  private final Output output;
  private final Object writeLock = new Object();
  private final SSLEngine engine;
  private final ByteBuffer incoming;
  private ByteBuffer outgoing; // guarded by writeLock
  private final ByteBuffer nothing = ByteBuffer.allocate(0);
  private boolean closed; // guarded by this

  /**
   * Reads from the socket, writes to {@code output}, and takes ownership of the engine. Both
   * buffers hold encrypted bytes, and need at least {@link #RECORD_BYTES}.
   */
  public TlsChannel(
      SocketChannel socket,
      Output output,
      SSLEngine engine,
      ByteBuffer incoming,
      ByteBuffer outgoing) {
    this.socket = socket;
    this.output = output;
    this.engine = engine;
    this.incoming = incoming.clear().flip();
    this.outgoing = outgoing.clear();
  }

  /** Supplies the stream's first byte, which the caller has read from the socket. */
  public void unread(byte first) {
    incoming.clear().put(first).flip();
  }

  /** Whether bytes have been received that are not decrypted yet. */
  public boolean hasInput() {
    return incoming.hasRemaining();
  }

  /** Starts the handshake, which {@link #read} or {@link #finishHandshake} continues. */
  public void beginHandshake() throws SSLException {
    engine.beginHandshake();
  }

  /**
   * Completes the handshake on a blocking socket.
   *
   * @param target as for {@link #read}; receives any data that arrives with the handshake
   */
  public void finishHandshake(ByteBuffer target) throws IOException {
    while (engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
      if (step(target) < 0) {
        throw new EOFException("the peer closed the connection during the handshake");
      }
    }
  }

  /** Returns the peer's verified certificate, after the handshake. */
  public X509Certificate peerCertificate() throws SSLException {
    return (X509Certificate) engine.getSession().getPeerCertificates()[0];
  }

  /**
   * Decrypts one record into a target that has {@link #RECORD_BYTES} of room.
   *
   * @return the number of bytes; 0 if a non-blocking socket has no whole record; -1 at the end
   */
  public int read(ByteBuffer target) throws IOException {
    int start = target.position();
    while (target.position() == start) {
      int progress = step(target);
      if (progress <= 0) {
        return progress;
      }
    }
    return target.position() - start;
  }

  /** Returns a positive number after progress, 0 if the socket has no data, and -1 at the end. */
  private int step(ByteBuffer target) throws IOException {
    HandshakeStatus status = engine.getHandshakeStatus();
    switch (status) {
      case NEED_TASK -> runTasks();
      case NEED_WRAP -> {
        synchronized (writeLock) {
          wrap(nothing);
          flush();
        }
      }
      default -> {
        return unwrap(target, status);
      }
    }
    return 1;
  }

  private int unwrap(ByteBuffer target, HandshakeStatus before) throws IOException {
    return switch (engine.unwrap(incoming, target).getStatus()) {
      case OK -> 1;
      case CLOSED -> -1;
      // BoringSSL's handshake can advance without input, and then the peer may be waiting for us.
      case BUFFER_UNDERFLOW -> engine.getHandshakeStatus() == before ? receive() : 1;
      case BUFFER_OVERFLOW -> throw new SSLException("a record is too long");
    };
  }

  private int receive() throws IOException {
    if (incoming.remaining() >= RECORD_BYTES) {
      throw new SSLException("a record is too long");
    }
    int count = socket.read(incoming.compact());
    incoming.flip();
    return count;
  }

  /** Replaces the buffer for outgoing records. Call it only after {@link #flush} or a failure. */
  public void setOutgoing(ByteBuffer buffer) {
    synchronized (writeLock) {
      outgoing = buffer.clear();
    }
  }

  /** Encrypts all remaining bytes. Some stay in the buffer until {@link #flush}. */
  public void write(ByteBuffer source) throws IOException {
    synchronized (writeLock) {
      while (source.hasRemaining()) {
        SSLEngineResult result = wrap(source);
        if (result.bytesConsumed() == 0 && result.bytesProduced() == 0) {
          throw new SSLException("cannot encrypt: " + result);
        }
      }
    }
  }

  private SSLEngineResult wrap(ByteBuffer source) throws IOException {
    if (outgoing.remaining() < RECORD_BYTES) {
      flush();
    }
    SSLEngineResult result = engine.wrap(source, outgoing);
    if (result.getStatus() != SSLEngineResult.Status.OK) {
      throw new SSLException("cannot encrypt: " + result);
    }
    return result;
  }

  /** Sends what has been encrypted. */
  public void flush() throws IOException {
    synchronized (writeLock) {
      output.write(outgoing.flip());
      outgoing.clear();
    }
  }

  /** BoringSSL's tasks use the native engine without its lock, so they exclude {@link #close}. */
  private synchronized void runTasks() throws SSLException {
    if (closed) {
      throw new SSLException("the connection is closed");
    }
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
  }

  /** Frees the engine's native memory. The caller closes the socket. */
  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      ReferenceCountUtil.release(engine);
    }
  }
}
