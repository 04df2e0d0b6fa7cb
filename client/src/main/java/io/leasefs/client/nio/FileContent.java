package io.leasefs.client.nio;

import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.common.error.ErrorCode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.NonReadableChannelException;
import java.nio.channels.NonWritableChannelException;

/**
 * The bytes of an open file, as a channel needs them. A write is replicated when it returns.
 * Methods may also throw the client's unchecked exception.
 */
interface FileContent extends Closeable {
  /** Fills the buffer unless the file ends first; returns -1 at the end of the file. */
  default int read(ByteBuffer target, long offset) throws IOException {
    throw new NonReadableChannelException();
  }

  /** Like {@link #read}, where the next read is likely to continue after this one. */
  default int readSequentially(ByteBuffer target, long offset) throws IOException {
    return read(target, offset);
  }

  /** Writes all remaining bytes. */
  default void write(ByteBuffer source, long offset) throws IOException {
    throw new NonWritableChannelException();
  }

  /** Shortens the file if it is longer. */
  default void truncate(long size) throws IOException {
    throw new NonWritableChannelException();
  }

  long size() throws IOException;

  /** Waits until the replicas have fsynced what was written. */
  void force() throws IOException;

  /** Reads, with read-ahead. */
  record ReadOnly(FileReader reader) implements FileContent {
    @Override
    public int read(ByteBuffer target, long offset) {
      return reader.read(offset, target);
    }

    @Override
    public int readSequentially(ByteBuffer target, long offset) {
      reader.seek(offset);
      int total = 0;
      while (target.hasRemaining()) {
        int count = reader.read(target);
        if (count < 0) {
          return total == 0 ? -1 : total;
        }
        total += count;
      }
      return total;
    }

    @Override
    public long size() {
      return reader.length();
    }

    @Override
    public void force() {
      reader.sync();
    }

    @Override
    public void close() {
      reader.close();
    }
  }

  /** Writes at the end of the file whatever the offset, like {@code O_APPEND} on Linux. */
  record AppendOnly(LeaseFs client, String path, FileWriter writer) implements FileContent {
    @Override
    public synchronized void write(ByteBuffer source, long offset) {
      writer.write(source);
      writer.flush();
    }

    @Override
    public void truncate(long size) {
      if (size < size()) {
        client.truncate(path, size);
      }
    }

    @Override
    public long size() {
      return client.withFlushedLength(client.stat(path)).lengthBytes();
    }

    @Override
    public void force() {
      writer.sync();
    }

    @Override
    public void close() {
      WriterStream.closeAndWait(writer);
    }
  }

  /** Reads and writes at any offset, without a cache. */
  record RandomAccess(LeaseFs client, String path, LeaseFsChannel channel) implements FileContent {
    @Override
    public int read(ByteBuffer target, long offset) throws IOException {
      return channel.read(target, offset);
    }

    /** One write at a time, because each of two threads would append zeros for the same gap. */
    @Override
    public synchronized void write(ByteBuffer source, long offset) throws IOException {
      int start = source.position();
      try {
        channel.write(source, offset);
      } catch (IOException failure) {
        if (!Failures.hasCode(failure, ErrorCode.INVALID_ARGUMENT)) {
          throw failure;
        }
        // The write starts past the end, and files have no holes.
        long next = offset + source.position() - start;
        client.extend(path, next);
        channel.write(source, next);
      }
    }

    @Override
    public void truncate(long size) throws IOException {
      channel.truncate(size);
    }

    @Override
    public long size() throws IOException {
      return channel.size();
    }

    @Override
    public void force() throws IOException {
      channel.sync();
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
