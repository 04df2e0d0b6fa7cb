package io.leasefs.client;

import io.leasefs.client.blocking.IoExceptions;
import io.leasefs.common.error.LeaseFsException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * A buffered, seekable input stream over a file. Thread-safe.
 *
 * <p>Cluster failures are {@link IOException}s whose cause is a {@link LeaseFsException}. An
 * interrupted read throws {@link java.io.InterruptedIOException} and can be repeated.
 */
public final class LeaseFsInputStream extends InputStream {
  private final FileReader reader;
  private long mark;

  LeaseFsInputStream(FileReader reader) {
    this.reader = reader;
  }

  @Override
  public int read() throws IOException {
    try {
      return reader.readByte();
    } catch (LeaseFsException failure) {
      throw IoExceptions.of(failure);
    }
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    try {
      return reader.read(bytes, offset, length);
    } catch (LeaseFsException failure) {
      throw IoExceptions.of(failure);
    }
  }

  /** Reads into the buffer and returns the number of bytes read, or -1 at the end of the file. */
  public int read(ByteBuffer target) throws IOException {
    return IoExceptions.call(() -> reader.read(target));
  }

  /** Like {@link #read(ByteBuffer)}, at a file offset and without moving the stream's position. */
  public int read(long position, ByteBuffer target) throws IOException {
    return IoExceptions.call(() -> reader.read(position, target));
  }

  /**
   * Fills the buffer from a file offset without moving the stream's position.
   *
   * @throws EOFException if the file ends first
   */
  public void readFully(long position, ByteBuffer target) throws IOException {
    long at = position;
    while (target.hasRemaining()) {
      int count = read(at, target);
      if (count < 0) {
        throw new EOFException(reader.path() + ": no data at offset " + at);
      }
      at += count;
    }
  }

  /**
   * Returns a lower bound on the remaining bytes that is zero only at the end of the file. Asks the
   * cluster when the known bytes are used up.
   */
  @Override
  public int available() throws IOException {
    return IoExceptions.call(reader::available);
  }

  /** Skips without reading, at most to the end of the file. */
  @Override
  public long skip(long bytes) throws IOException {
    return IoExceptions.call(() -> reader.skip(bytes));
  }

  /** Returns the file's current length in bytes, including what open writers have flushed. */
  public long length() throws IOException {
    return IoExceptions.call(reader::length);
  }

  /** Returns the offset of the next read. */
  public long position() {
    return reader.position();
  }

  /** Sets the offset of the next read. It may be past the end of the file, but not negative. */
  public void seek(long position) {
    reader.seek(position);
  }

  @Override
  public boolean markSupported() {
    return true;
  }

  /** Marks the current position. The limit is ignored: a mark never expires. */
  @Override
  public synchronized void mark(int readLimit) {
    mark = position();
  }

  /** Returns to the mark, or to the start of the file if none was set. */
  @Override
  public synchronized void reset() {
    seek(mark);
  }

  @Override
  public void close() {
    reader.close();
  }
}
