package io.leasefs.chunkserver.store.journal;

import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.edge.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Writes to a data file so that pages of zeros take no space. */
public final class SparseWrites {
  public static final int PAGE = 1 << 12;

  private SparseWrites() {}

  /** Writes the remaining bytes. The buffer's position does not change. */
  public static void write(DiskFile file, ByteBuffer source, long position) throws IOException {
    ByteBuffer bytes = source.slice();
    int written = 0;
    for (int at = Math.floorMod(-position, PAGE); at < bytes.limit(); at += PAGE) {
      int start = at;
      while (at + PAGE <= bytes.limit() && Zeros.areAll(bytes.slice(at, PAGE))) {
        at += PAGE;
      }
      if (at > start) {
        writeRange(file, bytes, written, start, position);
        file.writeZeros(position + start, at - start);
        written = at;
      }
    }
    writeRange(file, bytes, written, bytes.limit(), position);
  }

  private static void writeRange(DiskFile file, ByteBuffer bytes, int from, int to, long position)
      throws IOException {
    if (from < to) {
      file.write(bytes.slice(from, to - from), position + from);
    }
  }
}
