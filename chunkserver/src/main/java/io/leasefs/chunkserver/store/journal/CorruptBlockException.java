package io.leasefs.chunkserver.store.journal;

import java.io.IOException;

/** Bytes on the disk do not match their checksum. */
public final class CorruptBlockException extends IOException {
  public CorruptBlockException(String message) {
    super(message);
  }
}
