package io.leasefs.chunkserver.store.directory;

import io.leasefs.chunkserver.store.journal.CorruptBlockException;
import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.server.disk.Errno;
import java.io.EOFException;
import java.io.IOException;

/** Describes a failed disk call to a client, without the server's paths or Java's class names. */
public final class DiskErrors {
  private DiskErrors() {}

  /** The reason as a clause. The caller logs the failure itself. */
  public static String describe(Throwable failure) {
    if (Errno.isMissingFile(failure)) {
      return "a file is missing from the server's disk";
    }
    if (Errno.EIO.caused(failure)) {
      return "the server's disk reports an I/O error";
    }
    return switch (failure) {
      case CorruptBlockException _ -> "the stored data does not match its checksum";
      case EOFException _ -> "a file on the server's disk is too short";
      case DiskFullException _ -> "the server's disk is full";
      case TransientDiskException _ -> "the server lacks a resource or a permission; see its log";
      default -> "the server cannot use its disk; see its log";
    };
  }

  /** The failure of a read that has met corruption. */
  public static LeaseFsException corrupt(ChunkHandle chunk, IOException cause) {
    String message = "chunk " + chunk + " is corrupt on this server: " + describe(cause);
    return new LeaseFsException(ErrorCode.CORRUPT, message, null, cause);
  }

  /** The disk's own message behind a failed read, with file and block, for the server's log. */
  public static String detail(LeaseFsException failure) {
    Throwable cause = failure.getCause();
    return String.valueOf((cause == null ? failure : cause).getMessage());
  }
}
