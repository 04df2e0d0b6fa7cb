package io.leasefs.client.nio;

import io.leasefs.client.FileHandle;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A buffered stream to a {@link FileHandle}, which throws the exceptions of {@code java.nio.file}.
 * After a failure it accepts no more bytes, so the file holds a prefix of what was written.
 */
final class HandleStream extends OutputStream {
  private final ClusterPath path;
  private final FileHandle handle;
  private final boolean appends;

  // Guarded by this.
  private final ByteBuffer oneByte = ByteBuffer.allocate(1);
  private long position;
  private @Nullable LeaseFsException failure;

  private volatile boolean closed;

  HandleStream(ClusterPath path, FileHandle handle, boolean appends) {
    this.path = path;
    this.handle = handle;
    this.appends = appends;
  }

  @Override
  public synchronized void write(int value) throws IOException {
    write(oneByte.clear().put(0, (byte) value));
  }

  @Override
  public synchronized void write(byte[] bytes, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, bytes.length);
    write(ByteBuffer.wrap(bytes, offset, length));
  }

  private void write(ByteBuffer source) throws IOException {
    if (closed) {
      throw Failures.of(path, "the stream is closed");
    }
    long offset = appends ? FileHandle.APPEND : position;
    position += source.remaining();
    run(() -> handle.write(offset, source));
  }

  /** Wrappers flush when they close, even if this stream was closed first. */
  @Override
  public synchronized void flush() throws IOException {
    run(closed ? () -> {} : handle::flush);
  }

  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    path.getFileSystem().unregister(this);
    Failures.run(path, handle::close);
    flush();
  }

  private void run(Runnable call) throws IOException {
    if (failure == null) {
      try {
        call.run();
        return;
      } catch (LeaseFsException first) {
        failure = first;
      }
    }
    throw Failures.translate(failure, path, null);
  }
}
