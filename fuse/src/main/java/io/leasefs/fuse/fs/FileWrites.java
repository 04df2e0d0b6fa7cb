package io.leasefs.fuse.fs;

import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.Errno;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Chooses how the writes to one file reach the cluster. Not thread-safe.
 *
 * <ul>
 *   <li>A new file, or a long run of writes at the end, uses a pipelined <b>stream</b>. A stream
 *       appends, so it must be the only writer; it ends regularly to let others in.
 *   <li>Other writes are buffered briefly and use a <b>channel</b>.
 *   <li>With O_APPEND, each write is one record.
 * </ul>
 */
final class FileWrites {
  private static final long RUN_BYTES_FOR_STREAM = 8 << 20;
  private static final long MAX_STREAM_NANOS = 10_000_000_000L;

  /** Holes are stored as zeros, so one call must not be able to fill the cluster. */
  private static final long MAX_GAP_BYTES = 16L << 30;

  private final LeaseFs fs;
  private final Inode inode;
  private final WriterOpener opener;
  private final WriteBuffer buffer;
  private @Nullable FileWriter stream;
  private long streamStartNanos;
  private @Nullable LeaseFsChannel channel;
  private @Nullable RecordAppender appender;

  /** The end of the last write, and the length of the run of adjacent writes that it ended. */
  private long runEnd;

  private long runBytes;

  /** Whether the file may have unsynced bytes that the channel has not written. */
  private boolean othersUnsynced = true;

  FileWrites(LeaseFs fs, Inode inode, Semaphore buffers) {
    this.fs = fs;
    this.inode = inode;
    this.opener = new WriterOpener(fs, inode);
    this.buffer = new WriteBuffer(buffers);
  }

  /** Continues with an exclusive writer. */
  void adopt(FileWriter exclusive) {
    stream = exclusive;
    streamStartNanos = System.nanoTime();
    runEnd = exclusive.status().lengthBytes();
  }

  void write(long offset, ByteBuffer source) throws IOException {
    int length = source.remaining();
    if (offset != runEnd || (stream != null && isStreamDue())) {
      runBytes = 0;
      closeStream();
    } else if (stream == null && runBytes >= RUN_BYTES_FOR_STREAM) {
      runBytes = 0;
      tryStream(offset);
    }
    if (stream != null) {
      stream.write(source);
    } else if (!buffer.tryAdd(offset, source)) {
      drain();
      if (!buffer.tryAdd(offset, source)) {
        writeThrough(offset, source);
      }
    }
    runEnd = offset + length;
    runBytes += length;
  }

  void append(ByteBuffer record) throws IOException {
    closeStream();
    drain();
    if (appender == null) {
      appender = opener.open(fs::recordAppender);
    }
    othersUnsynced = true;
    appender.append(record);
  }

  /** Sets the length, or with {@code onlyGrow} only raises it. */
  void resize(long length, boolean onlyGrow) throws IOException {
    close();
    if (!grow(length) && !onlyGrow) {
      opener.run(address -> fs.truncate(address, length));
    }
  }

  /** Appends zeros and returns true if the file is shorter than this. */
  private boolean grow(long length) throws IOException {
    long gap = length - fs.stat(inode.address()).lengthBytes();
    if (gap > MAX_GAP_BYTES) {
      throw Errno.EFBIG.exception();
    }
    if (gap > 0) {
      othersUnsynced = true;
      opener.run(address -> fs.extend(address, length));
    }
    return gap > 0;
  }

  /** The offset up to which there may be bytes that the cluster does not have yet. */
  long pendingEnd() {
    return stream != null ? runEnd : buffer.end();
  }

  boolean isOpen() {
    return stream != null || channel != null || appender != null || buffer.end() > 0;
  }

  /** Makes all bytes visible to readers. */
  void flush() throws IOException {
    drain();
    if (stream != null) {
      stream.flush();
    }
  }

  /** Makes all bytes of the file durable on every replica. */
  void sync(Supplier<FileReader> reader) throws IOException {
    drain();
    if (stream != null) {
      stream.sync();
    } else if (channel != null && !othersUnsynced) {
      channel.sync();
    } else {
      try (FileReader whole = reader.get()) {
        whole.sync();
      }
      othersUnsynced = false;
    }
  }

  /** Flushes, and lets other clients write. */
  void share() throws IOException {
    drain();
    closeStream();
  }

  /** Flushes and closes all writers, even if one fails. */
  void close() throws IOException {
    try {
      share();
    } finally {
      othersUnsynced = true;
      runBytes = 0;
      try (LeaseFsChannel _ = channel;
          RecordAppender _ = appender) {
        channel = null;
        appender = null;
      }
    }
  }

  /** Drops the bytes that have not been sent, and closes all writers. Never throws. */
  void abandon() {
    var _ = buffer.take();
    if (stream != null) {
      stream.abort();
      stream = null;
    }
    try {
      close();
    } catch (IOException | LeaseFsException failure) {
      // The master closes the file when the session ends.
    }
  }

  private boolean isStreamDue() {
    return System.nanoTime() - streamStartNanos > MAX_STREAM_NANOS;
  }

  /** Starts a stream if the offset is the end of the file and nobody else is writing. */
  private void tryStream(long offset) throws IOException {
    drain();
    FileStatus status = fs.stat(inode.address());
    if (status.lengthBytes() != offset || status.openWriters() > 1) {
      return;
    }
    close();
    try {
      FileWriter exclusive = fs.appendExclusive(inode.address());
      if (exclusive.status().lengthBytes() == offset) {
        adopt(exclusive);
      } else {
        exclusive.close();
      }
    } catch (LeaseFsException failure) {
      if (failure.code() != ErrorCode.FILE_IN_USE && failure.code() != ErrorCode.PERMISSION) {
        throw failure;
      }
    }
  }

  private void closeStream() {
    FileWriter closing = stream;
    if (closing != null) {
      stream = null;
      othersUnsynced = true;
      closing.close();
      var _ = closing.closedAs(); // Waits for the deferred close of an empty file.
    }
  }

  private void drain() throws IOException {
    Optional<WriteBuffer.Extent> extent = buffer.take();
    if (extent.isPresent()) {
      writeThrough(extent.get().offset(), extent.get().bytes());
    }
  }

  private void writeThrough(long offset, ByteBuffer source) throws IOException {
    if (channel == null) {
      channel = opener.open(fs::newByteChannel);
    }
    int start = source.position();
    try {
      channel.write(source, offset);
    } catch (IOException failure) {
      if (!Errors.has(failure, ErrorCode.INVALID_ARGUMENT)) {
        throw failure;
      }
      // The offset is past the end of the file.
      long rest = offset + source.position() - start;
      grow(rest);
      channel.write(source, rest);
    }
  }
}
