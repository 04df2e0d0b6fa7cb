package io.leasefs.chunkserver.store.journal;

import io.leasefs.server.disk.Errno;
import java.io.IOException;

/** Bytes on the disk do not match their checksum, or the disk cannot read them. */
public final class CorruptBlockException extends IOException {
  public CorruptBlockException(String message) {
    super(message);
  }

  /** Turns EIO from a read into corruption, and returns any other failure as it is. */
  public static IOException ifBadSector(IOException failure) {
    if (!Errno.EIO.caused(failure)) {
      return failure;
    }
    IOException corrupt = new CorruptBlockException(String.valueOf(failure.getMessage()));
    corrupt.initCause(failure);
    return corrupt;
  }
}
