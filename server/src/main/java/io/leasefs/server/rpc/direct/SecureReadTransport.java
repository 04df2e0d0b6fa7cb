package io.leasefs.server.rpc.direct;

import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.common.rpc.tls.TlsChannel;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/** Direct reads over mutual TLS. A {@link DirectReadCaller} decides which requests are allowed. */
final class SecureReadTransport implements DirectReadTransport {
  private static final int RECORD = TlsChannel.RECORD_BYTES;

  /** The most data that one record holds. */
  private static final int PLAINTEXT_BYTES = 16 << 10;

  private final SecureReadBuffers buffers;
  private final ByteBuffer memory;
  private final ByteBuffer plaintext;
  private final ByteBuffer outgoing;
  private final ByteBuffer requests =
      ByteBuffer.allocate(DirectReadFormat.SECURE_REQUEST_BYTES + RECORD);
  private final TlsChannel channel;
  private final DirectReadCaller caller;
  private final byte[] token;

  SecureReadTransport(
      SocketChannel socket,
      SSLEngine engine,
      SecureReadBuffers buffers,
      DirectReadCaller caller,
      byte[] token) {
    this.buffers = buffers;
    this.caller = caller;
    this.token = token;
    memory = buffers.takeSmall();
    plaintext = memory.slice(0, PLAINTEXT_BYTES);
    outgoing = memory.slice(2 * RECORD, SecureReadBuffers.SMALL_BYTES - 2 * RECORD);
    channel = new TlsChannel(socket, engine, memory.slice(RECORD, RECORD), outgoing);
  }

  @Override
  public void open(byte first) throws IOException {
    channel.unread(first);
    channel.beginHandshake();
    caller.admit(channel.finishHandshake(requests));
    channel.write(plaintext.clear().put(DirectReadFormat.ADMITTED).flip());
    channel.flush();
  }

  @Override
  public @Nullable Request next() throws IOException {
    while (requests.position() < DirectReadFormat.SECURE_REQUEST_BYTES) {
      if (channel.read(requests) < 0) {
        return null;
      }
    }
    ChunkRange range = DirectReadFormat.getRequest(requests.flip(), token);
    String accessToken = DirectReadFormat.getAccessToken(requests);
    requests.compact();
    return new Request(range, caller.mayRead(range, accessToken));
  }

  @Override
  public void send(ByteBuffer header, ByteBuffer bytes) throws IOException {
    reply(header, scratch -> channel.write(bytes));
  }

  @Override
  public void send(ByteBuffer header, DiskFile file, long offset, int length) throws IOException {
    reply(header, scratch -> writeFile(file, offset, offset + length, scratch));
  }

  private void writeFile(DiskFile file, long from, long end, ByteBuffer scratch)
      throws IOException {
    for (long at = from; at < end; at += scratch.limit()) {
      if (file.read(scratch.clear().limit((int) Math.min(scratch.capacity(), end - at)), at) < 0) {
        throw new EOFException(file + " ends before " + end);
      }
      channel.write(scratch.flip());
    }
  }

  private interface Body {
    void write(ByteBuffer scratch) throws IOException;
  }

  private void reply(ByteBuffer header, Body body) throws IOException {
    ByteBuffer large = buffers.takeLarge();
    try {
      ByteBuffer scratch = plaintext;
      if (large != null) {
        scratch = large.slice(0, SecureReadBuffers.FILE_BYTES);
        channel.setOutgoing(large.position(scratch.capacity()).slice());
      }
      // The header has a record of its own, so that the client's blocks end where records do.
      channel.write(header);
      body.write(scratch);
      channel.flush();
    } finally {
      if (large != null) {
        channel.setOutgoing(outgoing);
        buffers.giveLarge(large);
      }
    }
  }

  @Override
  public void close() {
    caller.release();
    channel.close();
    buffers.giveSmall(memory);
  }
}
