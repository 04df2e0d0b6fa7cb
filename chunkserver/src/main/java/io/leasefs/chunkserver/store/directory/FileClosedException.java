package io.leasefs.chunkserver.store.directory;

import java.io.IOException;

/**
 * This server has closed the file, as it does when it stops. That says nothing about the content.
 */
public final class FileClosedException extends IOException {
  FileClosedException(String name) {
    super(name + ": closed");
  }
}
