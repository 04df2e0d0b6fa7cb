package io.leasefs.chunkserver.read;

import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.directory.DiskErrors;
import io.leasefs.chunkserver.store.directory.FileClosedException;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns a failed disk read into the error that the reader receives. */
public final class ReadFailure {
  private static final Logger logger = LoggerFactory.getLogger(ReadFailure.class);

  private ReadFailure() {}

  /**
   * BUSY after a transient error, so that the reader retries and reports no corruption.
   *
   * @param onCorruption gets the reason if the disk's error lasts, as when the data file is gone
   */
  public static LeaseFsException of(
      ReplicaContent content, Exception cause, Consumer<String> onCorruption) {
    ChunkHandle chunk = content.handle();
    if (cause instanceof FileClosedException) {
      return new LeaseFsException(
          ErrorCode.UNREACHABLE, "chunk " + chunk + " was closed while it was read");
    }
    logger.error("read failed chunk={} reason=\"{}\"", chunk, cause.toString());
    boolean temporary = cause instanceof TransientDiskException;
    if (cause instanceof IOException && !temporary && !content.isMovedOrDeleted()) {
      onCorruption.accept(String.valueOf(cause.getMessage()));
    }
    return new LeaseFsException(
        temporary ? ErrorCode.BUSY : ErrorCode.CORRUPT,
        "chunk " + chunk + " cannot be read here: " + DiskErrors.describe(cause));
  }
}
