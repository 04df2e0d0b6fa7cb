package io.leasefs.server.rpc.direct;

import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.common.rpc.data.FramedSocket;
import io.leasefs.common.rpc.tls.TlsChannel;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;

/** Direct reads over mutual TLS. A {@link DirectReadCaller} decides which requests are allowed. */
final class SecureReadTransport implements DirectReadTransport {
  private static final int RECORD = TlsChannel.RECORD_BYTES;

  /** The most data that one record holds. */
  private static final int PLAINTEXT_BYTES = 16 << 10;

  private final SecureReadBuffers buffers;
  private final ByteBuffer memory;
  private final ByteBuffer plaintext;
  private final ByteBuffer outgoing;
  private final TlsChannel channel;
  private final FramedSocket frames;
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
    ByteBuffer requests = ByteBuffer.allocate(DirectReadFormat.SECURE_REQUEST_BYTES + RECORD);
    FramedSocket.Output output = FramedSocket.unbuffered(socket);
    channel = new TlsChannel(socket, output, engine, memory.slice(RECORD, RECORD), outgoing);
    frames = new FramedSocket(socket, output, requests, channel);
  }

  @Override
  public void open(byte first) throws IOException {
    channel.unread(first);
    frames.handshake();
    caller.admit(channel.peerCertificate());
    frames.admit();
  }

  @Override
  public boolean hasNext() throws IOException {
    return frames.hasInput();
  }

  @Override
  public Request next() throws IOException {
    ByteBuffer request = frames.receive(DirectReadFormat.SECURE_REQUEST_BYTES);
    ChunkRange range = DirectReadFormat.getRequest(request, token);
    String accessToken = DirectReadFormat.getAccessToken(request);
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
    frames.release();
    buffers.giveSmall(memory);
  }
}
