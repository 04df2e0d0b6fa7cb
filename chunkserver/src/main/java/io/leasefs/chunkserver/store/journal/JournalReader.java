package io.leasefs.chunkserver.store.journal;

import io.leasefs.common.edge.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Reads a journal sequentially through a buffer. Not thread-safe. */
public final class JournalReader {
  private static final int WINDOW = 64 << 10;

  private final DiskFile file;
  private final long fileSize;
  private ByteBuffer window = ByteBuffer.allocate(0);
  private long windowAt;

  public JournalReader(DiskFile file, long fileSize) {
    this.file = file;
    this.fileSize = fileSize;
  }

  /**
   * Returns the total size of the record at this position.
   *
   * @throws CorruptBlockException if its length is invalid or extends past the end of the file
   */
  public int size(long position) throws IOException {
    if (fileSize - position < JournalCodec.PREFIX) {
      throw new CorruptBlockException("the file ends inside a record header");
    }
    int length = bytes(position, JournalCodec.PREFIX).getInt();
    if (length <= 0
        || length > JournalCodec.MAX_RECORD
        || length > fileSize - position - JournalCodec.PREFIX) {
      throw new CorruptBlockException("invalid record length " + length);
    }
    return length + JournalCodec.PREFIX;
  }

  /** Whether the file ends inside a record that begins here and is intact so far. */
  public boolean isTorn(long position) throws IOException {
    if (fileSize - position < JournalCodec.PREFIX) {
      return true;
    }
    int length = bytes(position, JournalCodec.PREFIX).getInt();
    return length > fileSize - position - JournalCodec.PREFIX
        && JournalCodec.isStartOfRecord(
            bytes(position, (int) Math.min(WINDOW, fileSize - position)));
  }

  /**
   * Reads a record. The payload of a write is left out; that of other mutations is kept.
   *
   * @throws CorruptBlockException if the record is invalid
   */
  public JournalRecord read(long position, int size) throws IOException {
    ByteBuffer bytes = bytes(position, size);
    try {
      return JournalCodec.read(bytes, /* payloadWanted= */ false);
    } catch (IOException e) {
      throw new CorruptBlockException(String.valueOf(e.getMessage()));
    }
  }

  /** Returns a view of a range, which must lie within the file. */
  private ByteBuffer bytes(long position, int count) throws IOException {
    boolean inside = position >= windowAt && position + count <= windowAt + window.limit();
    if (!inside) {
      int wanted = (int) Math.min(Math.max(count, WINDOW), fileSize - position);
      window = Journal.read(file, position, wanted);
      windowAt = position;
    }
    return window.slice((int) (position - windowAt), count);
  }
}
