package io.leasefs.client;

import static com.google.common.base.Preconditions.checkArgument;
import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.BoundedBufferPool;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.read.DirectCursor;
import io.leasefs.client.read.ReadAhead;
import io.leasefs.client.read.ReadCancellation;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ReadOnlyBufferException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads a file sequentially, with read-ahead, or at any position. All bytes are verified against
 * their checksums. While the client's shared buffers are all in use, a reader fetches 64 KiB at a
 * time and does not read ahead.
 *
 * <p>Thread-safe: positional reads run in parallel, sequential reads one at a time. Failures are
 * unchecked {@link LeaseFsException}s; {@link LeaseFsInputStream} throws {@code IOException}
 * instead.
 */
public final class FileReader implements AutoCloseable {
  private final AsyncReader reader;
  private final ReadAhead sequential; // Guarded by this.
  private final byte[] oneByte = new byte[1];
  private long knownLength;
  private volatile boolean closed;

  FileReader(AsyncReader reader, BoundedBufferPool pool, int readAheadParts) {
    this.reader = reader;
    this.sequential = new ReadAhead(reader, pool, readAheadParts);
  }

  /** Returns the path the file was opened by. */
  public FilePath path() {
    return reader.path();
  }

  /** Returns the file's id, which does not change on rename. */
  public FileId file() {
    return reader.file();
  }

  /**
   * Returns the master's status of the file at the time it was opened. Its length leaves out an
   * open chunk; see {@link #length}.
   */
  public FileStatus status() {
    return reader.openedAs().orElseThrow();
  }

  /** Returns the current length in bytes, including what open writers have flushed. */
  public long length() {
    return Waits.join(reader.length());
  }

  Optional<FileChecksum> firstChunkChecksum() {
    return reader.firstSeal().map(seal -> new FileChecksum(seal.lengthBytes(), seal.checksum()));
  }

  long lengthUpTo(long limit) {
    return Waits.join(reader.lengthUpTo(limit));
  }

  /**
   * Returns the first bytes from the offset on that are in no hole; empty if only zeros follow. The
   * next range may begin where this one ends. A stored block of 64 KiB of zeros counts as a hole.
   */
  public Optional<DataRange> findData(long offset) {
    checkOpen();
    return Waits.join(reader.findData(offset));
  }

  /**
   * Waits until the replicas have fsynced all of the file's acknowledged bytes, whoever wrote them.
   * Unlike {@link FileWriter#sync}, it cannot have a failed replica of an open chunk replaced.
   */
  public void sync() {
    checkOpen();
    Waits.join(reader.sync());
  }

  // positional

  /**
   * Reads at an offset without moving the sequential position. The buffer is never touched after
   * this method returns or throws.
   *
   * @return the number of bytes read, which fills the buffer unless the file ends first; -1 at the
   *     end of the file
   */
  public int read(long at, ByteBuffer target) {
    checkOpen();
    if (!target.hasRemaining()) {
      return 0;
    }
    if (target.isReadOnly()) {
      throw new ReadOnlyBufferException();
    }
    ActivityMeter meter = reader.activity();
    long startNanos = meter.beginCall();
    int count = 0;
    try (DirectCursor cursor = reader.directCursor(0)) {
      long end = at + Math.min(target.remaining(), Long.MAX_VALUE - at);
      for (int got = 1; got > 0 && target.hasRemaining(); count += got) {
        got = cursor.read(at + count, end, target);
      }
    }
    int rest = target.hasRemaining() ? readOverRpc(at + count, target) : 0;
    meter.endCall(startNanos, path().text(), count + Math.max(0, rest), 0);
    return count == 0 ? rest : count + Math.max(0, rest);
  }

  private int readOverRpc(long at, ByteBuffer target) {
    ByteBuffer view = target.duplicate();
    ReadCancellation cancellation = new ReadCancellation();
    CompletableFuture<Integer> read = reader.read(at, view, cancellation);
    try {
      return Waits.join(read);
    } finally {
      cancellation.cancel();
      target.position(view.position());
    }
  }

  /** Fills the buffer from an offset. Fails with INVALID_ARGUMENT if the file ends first. */
  public void readFully(long at, ByteBuffer target) {
    int wanted = target.remaining();
    int got = 0;
    while (got < wanted) {
      int part = read(at + got, target);
      if (part < 0) {
        throw invalid(path() + ": ends before " + (at + wanted) + ": at " + (at + got));
      }
      got += part;
    }
  }

  // sequential

  /** Returns the offset of the next sequential read. */
  public synchronized long position() {
    return sequential.position();
  }

  /** Sets the offset of the next sequential read. It may be past the end of the file. */
  public synchronized void seek(long to) {
    checkArgument(to >= 0, "negative position: %s", to);
    sequential.seek(to);
  }

  /**
   * Ends read-ahead at this offset, for a caller that wants only a range. Reads beyond it still
   * work. {@code Long.MAX_VALUE} removes the limit.
   */
  public synchronized void limitReadAhead(long end) {
    checkArgument(end >= 0, "negative position: %s", end);
    sequential.limit(end);
  }

  /** Reads sequentially and returns the number of bytes read, or -1 at the end of the file. */
  public synchronized int read(ByteBuffer target) {
    checkOpen();
    if (!target.hasRemaining()) {
      return 0;
    }
    if (target.isReadOnly()) {
      throw new ReadOnlyBufferException();
    }
    return sequential.read(target);
  }

  /** Like {@link #read(ByteBuffer)}, into part of an array. */
  public int read(byte[] bytes, int from, int length) {
    Objects.checkFromIndexSize(from, length, bytes.length);
    return read(ByteBuffer.wrap(bytes, from, length));
  }

  /** Returns a lower bound on the remaining bytes that is zero only at the end of the file. */
  synchronized int available() {
    return (int) Math.min(Integer.MAX_VALUE, remaining(1));
  }

  /** Moves forward without reading, at most to the end of the file. */
  synchronized long skip(long bytes) {
    long skipped = Math.max(0, Math.min(bytes, remaining(bytes)));
    sequential.seek(position() + skipped);
    return skipped;
  }

  /** Asks the cluster only if fewer than {@code wanted} bytes are known to remain. */
  private long remaining(long wanted) {
    checkOpen();
    if (knownLength - position() < wanted) {
      knownLength = reader.sealedEnd();
    }
    if (knownLength - position() < wanted) {
      knownLength = length();
    }
    return Math.max(0, knownLength - position());
  }

  synchronized int readByte() {
    return read(oneByte, 0, 1) < 0 ? -1 : oneByte[0] & 0xff;
  }

  /**
   * Returns a stream that shares this reader's position and closes it. Its failures are unchecked;
   * prefer {@link LeaseFs#newInputStream}.
   */
  public InputStream stream() {
    return new InputStream() {

      @Override
      public int read() {
        return readByte();
      }

      @Override
      public int read(byte[] bytes, int from, int length) {
        return FileReader.this.read(bytes, from, length);
      }

      @Override
      public int available() {
        return FileReader.this.available();
      }

      @Override
      public long skip(long bytes) {
        return FileReader.this.skip(bytes);
      }

      @Override
      public void close() {
        FileReader.this.close();
      }
    };
  }

  private void checkOpen() {
    if (closed) {
      throw invalid(path() + ": the reader is closed");
    }
  }

  /**
   * Releases the read-ahead buffers and the connection. The position stays, and reads still work.
   */
  public synchronized void unbuffer() {
    sequential.release();
  }

  @Override
  public synchronized void close() {
    closed = true;
    unbuffer();
  }
}
