package io.leasefs.server.rpc.direct;

import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.edge.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** The server's end of one direct-read connection. Used by one thread; blocks on the client. */
interface DirectReadTransport extends AutoCloseable {
  /** A valid request, which must be refused unless it is allowed. */
  record Request(ChunkRange range, boolean allowed) {}

  /** Continues a connection that began with this byte, and fails if the client is refused. */
  void open(byte first) throws IOException;

  /**
   * Waits for the next request. Throws {@code EOFException} when the client has closed the
   * connection.
   */
  Request next() throws IOException;

  /** Whether another request has begun to arrive. */
  boolean hasNext() throws IOException;

  void send(ByteBuffer header, ByteBuffer bytes) throws IOException;

  void send(ByteBuffer header, DiskFile file, long offset, int length) throws IOException;

  /** Releases everything but the socket. */
  @Override
  void close();
}
