package io.leasefs.server.rpc.direct;

import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.TransferTarget;
import io.leasefs.common.rpc.data.DirectReadFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/** Direct reads without TLS. Files are sent with sendfile, and every valid request is allowed. */
final class PlainReadTransport implements DirectReadTransport {
  private final SocketChannel socket;
  private final TransferTarget out;
  private final byte[] token;
  private final ByteBuffer request = ByteBuffer.allocate(DirectReadFormat.REQUEST_BYTES);

  PlainReadTransport(SocketChannel socket, byte[] token) {
    this.socket = socket;
    this.out = new TransferTarget(socket);
    this.token = token;
  }

  @Override
  public void open(byte first) {
    request.put(first);
  }

  @Override
  public @Nullable Request next() throws IOException {
    while (request.hasRemaining()) {
      if (socket.read(request) < 0) {
        return null;
      }
    }
    Request next = new Request(DirectReadFormat.getRequest(request.flip(), token), true);
    request.clear();
    return next;
  }

  @Override
  public void send(ByteBuffer header, ByteBuffer bytes) throws IOException {
    ByteBuffer[] reply = {header, bytes};
    while (header.hasRemaining() || bytes.hasRemaining()) {
      socket.write(reply);
    }
  }

  @Override
  public void send(ByteBuffer header, DiskFile file, long offset, int length) throws IOException {
    out.write(header);
    file.transferTo(offset, length, out);
  }

  @Override
  public void close() {}
}
