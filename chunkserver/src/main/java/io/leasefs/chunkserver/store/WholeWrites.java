package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.store.chunk.WriteBack;
import io.leasefs.chunkserver.store.journal.SparseWrites;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.edge.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;

/**
 * Fills one disk's data files of the chunks that arrive whole. Like a stream's payload, a large one
 * bypasses the page cache, unless all of the aligned buffers for that are in use. Thread-safe.
 */
final class WholeWrites {
  private static final int BUFFERS = 6;

  private final BufferPool buffers = BufferPool.direct(SmallFiles.MAX_PUT_BYTES, BUFFERS);
  private final Semaphore free = new Semaphore(BUFFERS);

  /** Blocks. The content's position does not change. */
  void write(DiskFile file, ByteBuffer content) throws IOException {
    int length = content.remaining();
    if (length < WriteBack.UNCACHED_PAYLOAD || !free.tryAcquire()) {
      SparseWrites.write(file, content, 0);
      return;
    }
    try {
      ByteBuffer copy = buffers.take().put(content.duplicate());
      int aligned = length - length % BufferPool.PAGE_BYTES;
      file.writeUncached(
          new ByteBuffer[] {copy.slice(0, aligned), copy.slice(aligned, length - aligned)}, 0);
      buffers.give(copy);
    } finally {
      free.release();
    }
  }
}
