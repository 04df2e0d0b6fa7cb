package io.leasefs.master.log.ratis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Extends the open segment with zeros, so that most fsyncs need not record a new size.
 *
 * <p>Ratis would add the zeros in one write. Linux then caches them as one large page (a folio),
 * and visits each of its blocks for every later write and fsync. Ratis therefore adds only a small
 * piece, and this class adds more such pieces before the same fsync.
 */
final class Preallocation {
  static final int PIECE_BYTES = 16 << 10;
  static final int STEP_BYTES = 1 << 20;

  private Preallocation() {}

  /**
   * Rounds the size of a segment up to a whole step. Only the thread that writes the segments may
   * call it.
   */
  static void complete(Path segment, long size) throws IOException {
    if (size % STEP_BYTES == 0) {
      return;
    }
    ByteBuffer zeros = ByteBuffer.allocate(PIECE_BYTES);
    try (FileChannel file = FileChannel.open(segment, StandardOpenOption.APPEND)) {
      long end = file.size();
      while (end % STEP_BYTES != 0) {
        end += file.write(zeros.position((int) (end % PIECE_BYTES)));
      }
    }
  }
}
