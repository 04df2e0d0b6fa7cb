package io.leasefs.common.rpc;

import io.leasefs.common.api.DirectReads.AccessTokens;
import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.rpc.channel.ConnectionPool;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.common.rpc.data.FramedSocket;
import io.leasefs.common.rpc.tls.TlsChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * A client's socket for direct reads. Read-ahead waits in the kernel's socket buffers. Used by one
 * thread at a time, except that any thread may reclaim it.
 */
public final class DirectReadConnection implements ConnectionPool.Member {
  /** Small enough to stay in the CPU's cache between receiving, verifying and copying. */
  public static final int BUFFER_BYTES = 4 * Frame.PIECE + DirectReadFormat.HEADER_BYTES;

  private static final int BLOCK = Frame.PIECE;

  private static final int RECORD = TlsChannel.RECORD_BYTES;

  /** Over TLS, the buffer holds one decrypted block, one outgoing record and many incoming ones. */
  private static final int DECRYPTED_BYTES = BLOCK + RECORD;

  /** A first handshake also loads classes at both ends, so it may be slower than a read. */
  private static final long MIN_HANDSHAKE_NANOS = 1_000_000_000L;

  /** Up to this much abandoned read-ahead is cheaper to receive than another handshake. */
  private static final int MAX_SKIPPED_BYTES = DirectReadFormat.MAX_LENGTH;

  /** Few enough that sending requests never blocks. */
  private static final int MAX_REQUESTS = 16;

  private final SocketChannel socket;
  private final Selector selector;
  private final byte[] token;
  private final BufferPool buffers;
  private final ByteBuffer buffer;
  private final ByteBuffer received;
  private final @Nullable TlsChannel tls;
  private final FramedSocket frames;
  private final FramedSocket.Wait readable = this::await;
  private final ByteBuffer request = ByteBuffer.allocate(DirectReadFormat.SECURE_REQUEST_BYTES);
  private final int[] checksums = new int[DirectReadFormat.MAX_PIECES];

  /** The lengths of requests whose replies have not begun. */
  private final ArrayDeque<Integer> awaited = new ArrayDeque<>();

  private LongConsumer progress = bytes -> {};
  private long timeoutNanos;
  private long deadline;
  private int nextPiece;

  // Offsets in the chunk. The first unread byte of the buffer is at position.
  private long position;
  private long verifiedTo;

  private long connectNanos;
  private long replyEnd;
  private long requestedTo;
  private long fetchEnd;

  /** The replica cannot serve this range, although the server may serve others. */
  static final class RangeException extends IOException {
    private static final long serialVersionUID = 1;

    RangeException(String message) {
      super(message);
    }
  }

  /** Uses TLS unless the engine is null. */
  public DirectReadConnection(byte[] token, BufferPool buffers, @Nullable SSLEngine engine)
      throws IOException {
    this.token = token;
    this.buffers = buffers;
    this.buffer = buffers.take();
    selector = Selector.open();
    try {
      socket = SocketChannel.open();
    } catch (IOException e) {
      selector.close();
      throw e;
    }
    FramedSocket.Output output = FramedSocket.unbuffered(socket);
    if (engine == null) {
      received = buffer;
      tls = null;
    } else {
      int incomingAt = DECRYPTED_BYTES + RECORD;
      received = buffer.slice(0, DECRYPTED_BYTES);
      tls =
          new TlsChannel(
              socket,
              output,
              engine,
              buffer.slice(incomingAt, BUFFER_BYTES - incomingAt),
              buffer.slice(DECRYPTED_BYTES, RECORD));
    }
    frames = new FramedSocket(socket, output, received, tls);
  }

  /** Prepares to read a range, connecting first if this is a new connection. */
  public void begin(InetSocketAddress address, ChunkRange range, long silenceNanos)
      throws IOException {
    timeoutNanos = silenceNanos;
    if (!socket.isConnected()) {
      connect(address);
    }
    skipReadAhead();
    // Whole blocks have stored checksums, so the server can send them without reading them.
    boolean wholeBlocks = range.end() - range.offset() >= BLOCK;
    position = wholeBlocks ? range.offset() / BLOCK * BLOCK : range.offset();
    fetchEnd =
        wholeBlocks ? Math.min(range.seal().lengthBytes(), roundUp(range.end())) : range.end();
    verifiedTo = position;
    replyEnd = position;
    requestedTo = position;
    received.clear().flip();
  }

  long connectNanos() {
    return connectNanos;
  }

  private void connect(InetSocketAddress address) throws IOException {
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
    long startedAt = System.nanoTime();
    socket.socket().connect(address, millis(timeoutNanos));
    connectNanos = System.nanoTime() - startedAt;
    socket.configureBlocking(false).register(selector, SelectionKey.OP_READ);
    if (tls != null) {
      tls.beginHandshake();
      deadline = System.nanoTime() + Math.max(timeoutNanos, MIN_HANDSHAKE_NANOS);
      frames.awaitAdmission(readable);
    }
  }

  private void skipReadAhead() throws IOException {
    while (verifiedTo < requestedTo) {
      received.position(received.position() + buffered());
      position = verifiedTo;
      try {
        receivePiece();
      } catch (SocketTimeoutException slow) {
        throw new RangeException("the previous range is slow to arrive");
      }
    }
  }

  /** See {@link io.leasefs.common.api.DirectReads.RangeReader#readFor}. */
  public void read(
      ChunkRange range, AccessTokens tokens, ByteBuffer target, long readAheadBytes, long nanos)
      throws IOException {
    long end = Math.min(range.end(), Math.max(position, range.offset()) + target.remaining());
    long startedAt = end > verifiedTo ? System.nanoTime() : 0;
    while (position < end) {
      if (position == verifiedTo) {
        request(range, tokens, end, readAheadBytes);
        receivePiece();
      }
      int skipped = (int) Math.max(0, range.offset() - position);
      int count = (int) (Math.min(end, verifiedTo) - position);
      target.put(received.slice(received.position() + skipped, count - skipped));
      received.position(received.position() + count);
      position += count;
      if (position < end && System.nanoTime() - startedAt >= nanos) {
        return;
      }
    }
  }

  /** See {@link io.leasefs.common.api.DirectReads#readBatch}. Follows {@link #begin}. */
  void readBatch(
      List<ChunkRange> ranges, AccessTokens tokens, BiConsumer<ChunkRange, byte[]> receiver)
      throws IOException {
    if (tls != null) {
      for (ChunkRange range : ranges) {
        var unused = tokens.forRead(range.chunk()); // Fetches the tokens in parallel.
      }
    }
    int sent = 0;
    for (ChunkRange range : ranges) {
      while (sent < ranges.size() && awaited.size() < MAX_REQUESTS) {
        send(ranges.get(sent++), tokens);
      }
      position = range.offset();
      verifiedTo = position;
      replyEnd = position;
      requestedTo = range.end();
      receivePiece();
      byte[] content = new byte[buffered()];
      received.get(content);
      position = verifiedTo;
      receiver.accept(range, content);
    }
  }

  /** Requests the blocks of a range, after those requested before. Follows {@link #begin}. */
  void requestBlocks(ChunkRange range, AccessTokens tokens) throws IOException {
    long end = Math.min(range.seal().lengthBytes(), roundUp(range.end()));
    for (long at = range.offset() / BLOCK * BLOCK; at < end; at += DirectReadFormat.MAX_LENGTH) {
      send(
          new ChunkRange(
              range.chunk(), range.seal(), at, Math.min(end, at + DirectReadFormat.MAX_LENGTH)),
          tokens);
    }
  }

  /** Turns to the oldest range of {@link #requestBlocks}. */
  void expect(ChunkRange range) {
    position = range.offset() / BLOCK * BLOCK;
    verifiedTo = position;
    replyEnd = position;
    requestedTo = range.end();
  }

  /** Returns the next verified bytes of the expected range. They are valid until the next call. */
  ByteBuffer nextPiece(ChunkRange range) throws IOException {
    receivePiece();
    progress.accept(buffered());
    int skipped = (int) Math.max(0, range.offset() - position);
    int count = (int) (Math.min(range.end(), verifiedTo) - position);
    ByteBuffer piece = received.slice(received.position() + skipped, count - skipped);
    received.position(received.position() + buffered());
    position = verifiedTo;
    return piece;
  }

  /** Reports the bytes of {@link #nextPiece}. Whatever arrives within a block counts as one. */
  void onProgress(LongConsumer listener) {
    progress = listener;
  }

  int buffered() {
    return (int) (verifiedTo - position);
  }

  /** Whether so little is still to arrive that another range can follow. */
  boolean isReusable() {
    return requestedTo - verifiedTo <= (tls == null ? 0 : MAX_SKIPPED_BYTES);
  }

  private void request(ChunkRange range, AccessTokens tokens, long neededTo, long readAheadBytes)
      throws IOException {
    while (requestedTo < Math.min(fetchEnd, neededTo + readAheadBytes)
        && awaited.size() < MAX_REQUESTS) {
      long wanted = roundUp(Math.max(neededTo - requestedTo, readAheadBytes));
      long to = Math.min(fetchEnd, requestedTo + Math.min(wanted, DirectReadFormat.MAX_LENGTH));
      send(new ChunkRange(range.chunk(), range.seal(), requestedTo, to), tokens);
      requestedTo = to;
    }
  }

  private void send(ChunkRange range, AccessTokens tokens) throws IOException {
    DirectReadFormat.putRequest(request.clear(), token, range);
    if (tls != null) {
      DirectReadFormat.putAccessToken(request, accessToken(tokens, range));
    }
    frames.send(request.flip());
    awaited.add((int) (range.end() - range.offset()));
  }

  /** A failure here is not the chunkserver's, and the read over gRPC reports its cause. */
  private String accessToken(AccessTokens tokens, ChunkRange range) throws RangeException {
    try {
      return tokens.forRead(range.chunk()).get(timeoutNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RangeException("interrupted");
    } catch (ExecutionException | TimeoutException | CancellationException e) {
      throw new RangeException("no access token: " + e);
    }
  }

  private void receivePiece() throws IOException {
    if (position == replyEnd) {
      fill(DirectReadFormat.HEADER_BYTES);
      int length = DirectReadFormat.getHeader(received, checksums);
      if (length != awaited.remove()) {
        throw new RangeException("the server refused the read");
      }
      replyEnd += length;
      nextPiece = 0;
    }
    int length = (int) Math.min(BLOCK, replyEnd - position);
    fill(length);
    if (Crc32c.of(received.slice(received.position(), length)) != checksums[nextPiece++]) {
      throw new RangeException("checksum mismatch at " + position);
    }
    verifiedTo += length;
  }

  private void fill(int bytes) throws IOException {
    if (received.remaining() < bytes) {
      // Stop at the end of a piece, so that little has to be moved next time.
      int maxBytes =
          tls == null && position != replyEnd
              ? (int) Math.min(4L * BLOCK, replyEnd - position)
              : received.capacity();
      deadline = System.nanoTime() + timeoutNanos;
      frames.receive(bytes, maxBytes, readable);
    }
  }

  private void await() throws IOException {
    long nanos = deadline - System.nanoTime();
    if (Thread.currentThread().isInterrupted()) {
      throw new RangeException("interrupted");
    }
    if (nanos <= 0) {
      throw new SocketTimeoutException("the server is silent");
    }
    if (selector.select(key -> {}, millis(nanos)) > 0) {
      progress.accept(1);
      deadline = Math.max(deadline, System.nanoTime() + timeoutNanos);
    }
  }

  private static int millis(long nanos) {
    return (int) (nanos / 1_000_000 + 1);
  }

  private static long roundUp(long bytes) {
    return (bytes + BLOCK - 1) / BLOCK * BLOCK;
  }

  @Override
  public void close() {
    reclaim();
    buffers.give(buffer);
  }

  /** Leaves the buffer to the reader, which may still use it. */
  @Override
  public boolean reclaim() {
    try (socket) {
      selector.close();
    } catch (IOException ignored) {
      // No data is lost: the connection only reads.
    }
    frames.release();
    return true;
  }
}
