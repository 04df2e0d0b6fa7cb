package io.leasefs.client.nio;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.math.LongMath;
import io.leasefs.client.FileHandle;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.Channel;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.NonReadableChannelException;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.List;
import java.util.Objects;

/**
 * Implements {@link FileChannel}'s position, access checks and transfers over a {@link FileHandle}.
 * A write is replicated when it returns.
 */
final class ClusterFileChannel extends FileChannel {
  private static final int TRANSFER_BYTES = 1 << 20;

  private final ClusterPath path;
  private final String stablePath;
  private final OpenFlags flags;
  private final FileHandle handle;
  private final Object positionLock = new Object();
  private long position;

  ClusterFileChannel(ClusterPath path, String stablePath, OpenFlags flags, FileHandle handle) {
    this.path = path;
    this.stablePath = stablePath;
    this.flags = flags;
    this.handle = handle;
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    checkReadable(target);
    synchronized (positionLock) {
      int start = target.position();
      try {
        return target.hasRemaining() ? io(() -> handle.read(position, target)) : 0;
      } finally {
        position += target.position() - start;
      }
    }
  }

  @Override
  public int read(ByteBuffer target, long offset) throws IOException {
    checkNotNegative(offset);
    checkReadable(target);
    return target.hasRemaining() ? io(() -> handle.read(offset, target)) : 0;
  }

  @Override
  public long read(ByteBuffer[] targets, int first, int count) throws IOException {
    Objects.checkFromIndexSize(first, count, targets.length);
    checkReadable();
    synchronized (positionLock) {
      long total = 0;
      for (int i = first; i < first + count; i++) {
        int bytes = read(targets[i]);
        if (bytes < 0) {
          return total == 0 ? -1 : total;
        }
        total += bytes;
        if (targets[i].hasRemaining()) {
          break;
        }
      }
      return total;
    }
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    synchronized (positionLock) {
      int start = source.position();
      try {
        return write(source, position);
      } finally {
        position += source.position() - start;
      }
    }
  }

  @Override
  public int write(ByteBuffer source, long offset) throws IOException {
    checkNotNegative(offset);
    checkWritable();
    int bytes = source.remaining();
    return io(() -> {
      // Like O_APPEND on Linux, APPEND ignores the offset.
      handle.writeThrough(flags.append() ? FileHandle.APPEND : offset, source);
      if (flags.sync()) {
        handle.sync();
      }
      return bytes;
    });
  }

  /**
   * Buffers that fit in one atomic write are joined, so that no other append comes between them.
   */
  @Override
  public long write(ByteBuffer[] sources, int first, int count) throws IOException {
    Objects.checkFromIndexSize(first, count, sources.length);
    checkWritable();
    List<ByteBuffer> parts = List.of(sources).subList(first, first + count);
    long total = parts.stream().mapToLong(ByteBuffer::remaining).sum();
    synchronized (positionLock) {
      if (total <= TRANSFER_BYTES) {
        ByteBuffer joined = ByteBuffer.allocate((int) total);
        parts.forEach(part -> joined.put(part.duplicate()));
        write(joined.flip());
        parts.forEach(part -> part.position(part.limit()));
      } else {
        for (ByteBuffer part : parts) {
          write(part);
        }
      }
    }
    return total;
  }

  @Override
  public long position() throws IOException {
    checkOpen();
    synchronized (positionLock) {
      return flags.append() ? size() : position;
    }
  }

  @Override
  public FileChannel position(long newPosition) throws IOException {
    checkOpen();
    checkNotNegative(newPosition);
    synchronized (positionLock) {
      position = newPosition;
    }
    return this;
  }

  @Override
  public long size() throws IOException {
    return io(() -> isDirectory() ? 0 : handle.length());
  }

  @Override
  public FileChannel truncate(long size) throws IOException {
    checkNotNegative(size);
    checkWritable();
    synchronized (positionLock) {
      return io(() -> {
        handle.truncate(size);
        position = Math.min(position, size);
        return this;
      });
    }
  }

  /** Metadata is always durable, so the argument makes no difference. */
  @Override
  public void force(boolean metadata) throws IOException {
    io(() -> {
      if (!isDirectory()) {
        handle.sync();
      }
      return true;
    });
  }

  @Override
  public long transferTo(long offset, long count, WritableByteChannel target) throws IOException {
    checkNotNegative(Math.min(offset, count));
    checkReadable();
    checkOpen(target);
    ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(count, TRANSFER_BYTES));
    long done = 0;
    long end = LongMath.saturatedAdd(offset, count);
    while (done < count && readRange(clear(buffer, count - done), offset + done, end) > 0) {
      done += target.write(buffer.flip());
      if (buffer.hasRemaining()) {
        break; // A non-blocking target is full.
      }
    }
    return done;
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long offset, long count) throws IOException {
    checkNotNegative(Math.min(offset, count));
    checkWritable();
    checkOpen(source);
    ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(count, TRANSFER_BYTES));
    long done = 0;
    while (done < count && source.read(clear(buffer, count - done)) > 0) {
      done += write(buffer.flip(), offset + done);
    }
    return done;
  }

  private int readRange(ByteBuffer target, long offset, long end) throws IOException {
    return io(() -> handle.read(offset, target, end));
  }

  private static ByteBuffer clear(ByteBuffer buffer, long maxBytes) {
    return buffer.clear().limit((int) Math.min(buffer.capacity(), maxBytes));
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long offset, long size) {
    throw new UnsupportedOperationException("LeaseFS files cannot be mapped into memory");
  }

  @Override
  public FileLock lock(long offset, long size, boolean shared) {
    return tryLock(offset, size, shared);
  }

  @Override
  public FileLock tryLock(long offset, long size, boolean shared) {
    throw new UnsupportedOperationException("FileLock is not supported; use LeaseFs.locks()");
  }

  @Override
  protected void implCloseChannel() throws IOException {
    path.getFileSystem().unregister(this);
    Failures.closeAll(
        List.of(
            () -> Failures.run(path, handle::close),
            () -> Failures.run(path, this::deleteIfRequested)));
  }

  private void deleteIfRequested() {
    if (flags.deleteOnClose()) {
      Tolerated.run(
          () -> path.client().delete(nameToDelete(), /* recursive= */ false, /* skipTrash= */ true),
          ErrorCode.NOT_FOUND);
    }
  }

  /** The name by which the file was opened, which may be one of several, unless it has moved. */
  private String nameToDelete() {
    FileStatus opened = handle.status();
    String name = opened.path().text();
    return Tolerated.get(
                () -> path.client().stat(name),
                ErrorCode.NOT_FOUND,
                ErrorCode.NOT_A_DIRECTORY,
                ErrorCode.PERMISSION)
            .filter(now -> now.id().equals(opened.id()))
            .isPresent()
        ? name
        : stablePath;
  }

  /**
   * Follows the rules of an interruptible channel. {@code begin} and {@code end} are not used,
   * because they would make the interrupting thread wait for the cluster to close the file.
   */
  private <T> T io(Failures.Call<T> call) throws IOException {
    checkOpen();
    if (Thread.currentThread().isInterrupted()) {
      throw Failures.closeAfter(new ClosedByInterruptException(), this);
    }
    try {
      return Failures.call(path, call);
    } catch (IOException failure) {
      boolean interrupted = Thread.currentThread().isInterrupted();
      if (!interrupted && isOpen()) {
        throw failure;
      }
      IOException closed =
          interrupted ? new ClosedByInterruptException() : new AsynchronousCloseException();
      closed.initCause(failure);
      throw Failures.closeAfter(closed, this);
    }
  }

  private boolean isDirectory() {
    return handle.status().isDirectory();
  }

  private void checkReadable(ByteBuffer target) throws IOException {
    checkReadable();
    if (isDirectory()) {
      throw Failures.of(path, "is a directory");
    }
    checkArgument(!target.isReadOnly(), "the buffer is read-only");
  }

  private void checkReadable() throws ClosedChannelException {
    checkOpen();
    if (!flags.read()) {
      throw new NonReadableChannelException();
    }
  }

  private void checkWritable() throws ClosedChannelException {
    checkOpen();
    if (!flags.write()) {
      throw new NonWritableChannelException();
    }
  }

  private void checkOpen() throws ClosedChannelException {
    checkOpen(this);
  }

  private static void checkOpen(Channel channel) throws ClosedChannelException {
    if (!channel.isOpen()) {
      throw new ClosedChannelException();
    }
  }

  private static void checkNotNegative(long value) {
    checkArgument(value >= 0, "negative position or size: %s", value);
  }
}
