package io.leasefs.chunkserver.read;

import io.leasefs.chunkserver.store.directory.FileClosedException;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;

/** Turns a failed disk read into the error that the reader receives. */
public final class ReadFailure {
  private ReadFailure() {}

  /** BUSY after a transient error, so that the reader retries and reports no corruption. */
  public static LeaseFsException of(ChunkHandle chunk, Exception cause) {
    if (cause instanceof FileClosedException) {
      return new LeaseFsException(
          ErrorCode.UNREACHABLE, "chunk " + chunk + " was closed while it was read");
    }
    return new LeaseFsException(
        cause instanceof TransientDiskException ? ErrorCode.BUSY : ErrorCode.CORRUPT,
        "chunk " + chunk + " cannot be read here: " + cause);
  }
}
