package io.leasefs.common.edge;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;

/** A blocking channel, usually a socket, that receives bytes from {@link DiskFile#transferTo}. */
public record TransferTarget(WritableByteChannel channel) {
  /** Writes all remaining bytes. */
  public void write(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
  }
}
