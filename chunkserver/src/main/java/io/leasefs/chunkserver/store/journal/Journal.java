package io.leasefs.chunkserver.store.journal;

import io.leasefs.chunkserver.store.journal.JournalCodec.Watermark;
import io.leasefs.common.edge.DiskFile;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A replica's journal file. Only the replica's {@code ActionQueue} appends records and writes the
 * watermark; {@link #read} may be called from any thread.
 */
public final class Journal {
  private static final int REWRITE_BYTES = 64 << 10;

  private final DiskFile file;
  private long end;
  private Watermark written;
  private long forcedBytes;

  /** Wraps an existing journal, to be appended to at {@code end}. */
  public Journal(DiskFile file, long end, Watermark written) {
    this.file = file;
    this.end = end;
    this.written = written;
  }

  /** Writes the header and the initial watermarks to an empty file. */
  public static Journal create(DiskFile file, JournalHeader header) throws IOException {
    Watermark none = Watermark.NONE;
    ByteBuffer empty = JournalCodec.watermark(none);
    file.write(new ByteBuffer[] {JournalCodec.header(header), empty, empty.duplicate()}, 0);
    return new Journal(file, JournalCodec.RECORDS_AT, none);
  }

  public DiskFile file() {
    return file;
  }

  /** The length of the journal in bytes. */
  public long end() {
    return end;
  }

  public Watermark watermark() {
    return written;
  }

  /** The length that is known to be durable. The watermark may not say so yet. */
  public long forcedBytes() {
    return Math.max(forcedBytes, written.journalBytes());
  }

  /**
   * Writes the records above the watermark again. If an fsync of them has failed just before a
   * crash, the kernel still serves them from memory, but no later fsync would write them.
   */
  public void rewriteUnforced() throws IOException {
    for (long at = forcedBytes(); at < end; at += REWRITE_BYTES) {
      file.write(read(file, at, (int) Math.min(REWRITE_BYTES, end - at)), at);
    }
  }

  /** Notes that an fsync has covered this length. */
  public void forced(long bytes) {
    forcedBytes = Math.max(forcedBytes, bytes);
  }

  /**
   * Records how much of the journal and the data file is durable. Two sectors are written
   * alternately, so that a torn write leaves one intact.
   */
  public void writeWatermark(long journalBytes, long dataSerial) throws IOException {
    writeWatermark(journalBytes, dataSerial, written.promised());
  }

  /** Like {@link #writeWatermark(long, long)}, and also records a promise. */
  public void writeWatermark(long journalBytes, long dataSerial, long promised) throws IOException {
    Watermark mark = new Watermark(written.sequence() + 1, journalBytes, dataSerial, promised);
    long at = JournalCodec.SECTOR * (1 + mark.sequence() % 2);
    file.write(JournalCodec.watermark(mark), at);
    written = mark;
  }

  /** Starts a batch of records, which {@link Batch#flush} writes together. */
  public Batch batch(ByteBuffer scratch) {
    return new Batch(scratch);
  }

  /** Appends a single record and returns its position. */
  public long append(JournalRecord entry) throws IOException {
    Batch batch = batch(ByteBuffer.allocate(JournalCodec.size(entry)));
    long position = batch.add(entry, EMPTY);
    batch.flush();
    return position;
  }

  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  /** Reads exactly {@code length} bytes. */
  public static ByteBuffer read(DiskFile file, long position, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    readFully(file, position, bytes);
    return bytes.flip();
  }

  public static void readFully(DiskFile file, long position, ByteBuffer bytes) throws IOException {
    long at = position;
    while (bytes.hasRemaining()) {
      int count = file.read(bytes, at);
      if (count < 0) {
        throw new EOFException(
            file + ": ends at " + at + ", " + bytes.remaining() + " bytes short");
      }
      at += count;
    }
  }

  /** Collects records; payloads are not copied. */
  public final class Batch {
    private ByteBuffer scratch;
    private int segmentStart;
    private final List<ByteBuffer> parts = new ArrayList<>();
    private long at = end;

    private Batch(ByteBuffer scratch) {
      this.scratch = scratch.clear();
    }

    /**
     * Adds a record. An inline payload must not be modified until {@link #flush}.
     *
     * @return the record's position in the file
     */
    public long add(JournalRecord entry, ByteBuffer payload) throws IOException {
      int size = JournalCodec.size(entry);
      if (scratch.remaining() < size) {
        flush();
        if (scratch.capacity() < size) {
          scratch = ByteBuffer.allocate(size);
        }
      }
      long position = at;
      JournalCodec.write(entry, scratch);
      at += size;
      int inside = JournalCodec.payloadInside(entry);
      if (inside > 0) {
        if (payload.remaining() != inside) {
          throw new IllegalArgumentException(payload.remaining() + " bytes, not " + inside);
        }
        endSegment();
        parts.add(payload.duplicate());
        at += inside;
      }
      return position;
    }

    private void endSegment() {
      if (scratch.position() > segmentStart) {
        parts.add(scratch.duplicate().limit(scratch.position()).position(segmentStart));
        segmentStart = scratch.position();
      }
    }

    /** Writes the added records, if any. */
    public void flush() throws IOException {
      endSegment();
      if (!parts.isEmpty()) {
        file.write(parts.toArray(new ByteBuffer[0]), end);
        end = at;
        parts.clear();
      }
      scratch.clear();
      segmentStart = 0;
    }
  }
}
