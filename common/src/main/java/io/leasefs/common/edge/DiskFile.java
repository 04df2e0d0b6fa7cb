package io.leasefs.common.edge;

import io.leasefs.common.checksum.Zeros;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;

/** An open file on a {@link Disk}, with the same threading, failure and durability contract. */
public interface DiskFile extends Closeable {
  /**
   * Reads up to {@code target.remaining()} bytes from the position.
   *
   * @return bytes read, -1 at or past the end
   */
  int read(ByteBuffer target, long position) throws IOException;

  /** Sends exactly {@code count} bytes from the position, without copying them if possible. */
  default void transferTo(long position, int count, TransferTarget target) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(count);
    while (bytes.hasRemaining()) {
      if (read(bytes, position + bytes.position()) < 0) {
        throw new EOFException(this + " ends before " + (position + count));
      }
    }
    target.write(bytes.flip());
  }

  /** Writes all remaining bytes at the position; a gap reads as zeros. */
  void write(ByteBuffer source, long position) throws IOException;

  /** Writes all buffers, one after another, from the position. */
  default void write(ByteBuffer[] sources, long position) throws IOException {
    long at = position;
    for (ByteBuffer source : sources) {
      int length = source.remaining();
      write(source, at);
      at += length;
    }
  }

  /**
   * Like {@link #write(ByteBuffer[], long)}, but bypasses the page cache if possible, and then
   * waits for the device. The bytes are not durable before a force.
   */
  default void writeUncached(ByteBuffer[] sources, long position) throws IOException {
    write(sources, position);
  }

  /** Has the effect of writing zeros, but leaves a hole if the file system can. */
  default void writeZeros(long position, long count) throws IOException {
    for (long done = 0; done < count; done += Zeros.MAX_BYTES) {
      write(Zeros.of((int) Math.min(count - done, Zeros.MAX_BYTES)), position + done);
    }
  }

  /** Length in bytes. */
  long size() throws IOException;

  /** Truncates the file to at most this length. */
  void truncate(long length) throws IOException;

  /** Makes what was written, and the length, durable. */
  void force() throws IOException;

  @Override
  void close() throws IOException;
}
