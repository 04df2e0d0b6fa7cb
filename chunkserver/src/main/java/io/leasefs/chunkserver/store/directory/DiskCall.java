package io.leasefs.chunkserver.store.directory;

import java.io.IOException;

/** Work that blocks on a disk. */
public interface DiskCall {
  void run() throws IOException;
}
