package io.leasefs.client;

import io.leasefs.client.blocking.IoExceptions;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/**
 * A buffered output stream that appends to a file. Thread-safe.
 *
 * <p>Cluster failures are {@link IOException}s whose cause is a {@link LeaseFsException}. After a
 * failure or an {@link java.io.InterruptedIOException} the stream accepts no more bytes, and the
 * file holds a prefix of what was written.
 */
public final class LeaseFsOutputStream extends OutputStream {
  private final FileWriter writer;

  LeaseFsOutputStream(FileWriter writer) {
    this.writer = writer;
  }

  @Override
  public void write(int b) throws IOException {
    try {
      writer.write(b);
    } catch (LeaseFsException failure) {
      throw IoExceptions.of(failure);
    }
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    try {
      writer.write(bytes, offset, length);
    } catch (LeaseFsException failure) {
      throw IoExceptions.of(failure);
    }
  }

  /** Writes the buffer's remaining bytes and advances its position. */
  public void write(ByteBuffer bytes) throws IOException {
    try {
      writer.write(bytes);
    } catch (LeaseFsException failure) {
      throw IoExceptions.of(failure);
    }
  }

  /** Waits until every replica has all bytes written so far and readers can see them. */
  @Override
  public void flush() throws IOException {
    IoExceptions.run(writer::flush);
  }

  /** Flushes, then waits until the replicas of all the file's chunks have fsynced them. */
  public void sync() throws IOException {
    IoExceptions.run(writer::sync);
  }

  /** Returns the number of bytes from this stream that are known to be in the file. */
  public long acknowledged() {
    return writer.acknowledged();
  }

  /** Flushes and closes the file. The stream is closed even if this fails. */
  @Override
  public void close() throws IOException {
    IoExceptions.run(writer::close);
  }
}
