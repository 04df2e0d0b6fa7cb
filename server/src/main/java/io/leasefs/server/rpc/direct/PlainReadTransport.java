package io.leasefs.server.rpc.direct;

import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.TransferTarget;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.common.rpc.data.FramedSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** Direct reads without TLS. Files are sent with sendfile, and every valid request is allowed. */
final class PlainReadTransport implements DirectReadTransport {
  private final FramedSocket frames;
  private final TransferTarget out;
  private final byte[] token;
  private final ByteBuffer request = ByteBuffer.allocate(DirectReadFormat.REQUEST_BYTES);

  PlainReadTransport(SocketChannel socket, byte[] token) {
    this.frames = new FramedSocket(socket, FramedSocket.unbuffered(socket), request, null);
    this.out = new TransferTarget(socket);
    this.token = token;
  }

  @Override
  public void open(byte first) {
    request.clear().put(first).flip();
  }

  @Override
  public boolean hasNext() throws IOException {
    return frames.hasInput();
  }

  @Override
  public Request next() throws IOException {
    return new Request(
        DirectReadFormat.getRequest(frames.receive(DirectReadFormat.REQUEST_BYTES), token),
        /* allowed= */ true);
  }

  @Override
  public void send(ByteBuffer header, ByteBuffer bytes) throws IOException {
    frames.send(header, bytes);
  }

  @Override
  public void send(ByteBuffer header, DiskFile file, long offset, int length) throws IOException {
    out.write(header);
    file.transferTo(offset, length, out);
  }

  @Override
  public void close() {}
}
