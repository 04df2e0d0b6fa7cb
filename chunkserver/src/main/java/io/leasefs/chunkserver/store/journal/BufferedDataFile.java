package io.leasefs.chunkserver.store.journal;

import io.leasefs.common.edge.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * A replica's data file, whose last bytes may still be in memory. The journal has a copy of those.
 *
 * <p>Every other change writes the buffered bytes first. After a process crash the file is
 * therefore too short, never wrong, which tells recovery to restore them. {@link #force} and {@link
 * #close} do not write them.
 *
 * <p>One thread at a time changes the file. Any thread may read, force or close it.
 */
public final class BufferedDataFile implements DiskFile {
  /** The memory that one permit stands for. */
  public static final int BUFFER_BYTES = 64 << 10;

  /** The bytes from {@code start} on. Those below the buffer's position never change. */
  private record Tail(long start, ByteBuffer bytes, Semaphore permits) {
    long end() {
      return start + bytes.position();
    }
  }

  private final DiskFile file;

  // Guarded by this, which is not held during I/O.
  private @Nullable Tail tail;
  private boolean closed;

  BufferedDataFile(DiskFile file) {
    this.file = file;
  }

  /**
   * Buffers bytes that lie beyond the end of the file.
   *
   * @param permits limits the buffers of all files together
   * @return false if there is no buffer for them, so that the caller must write them
   */
  public boolean tryBuffer(ByteBuffer payload, long position, Semaphore permits)
      throws IOException {
    if (extend(payload, position)) {
      return true;
    }
    flush();
    synchronized (this) {
      if (!closed && permits.tryAcquire()) {
        tail = new Tail(position, ByteBuffer.allocate(BUFFER_BYTES), permits);
      }
    }
    return extend(payload, position);
  }

  private synchronized boolean extend(ByteBuffer payload, long position) {
    if (tail == null || tail.end() != position || tail.bytes().remaining() < payload.remaining()) {
      return false;
    }
    tail.bytes().put(payload.duplicate());
    return true;
  }

  /** Writes the buffered bytes. After a failure they can still be read. */
  public void flush() throws IOException {
    Tail buffered = snapshot();
    if (buffered != null) {
      file.write(buffered.bytes().flip(), buffered.start());
      dropTail();
    }
  }

  private synchronized @Nullable Tail snapshot() {
    return tail == null ? null : new Tail(tail.start(), tail.bytes().duplicate(), tail.permits());
  }

  private synchronized void dropTail() {
    if (tail != null) {
      tail.permits().release();
      tail = null;
    }
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    Tail buffered = snapshot();
    if (buffered == null
        || position >= buffered.end()
        || position + target.remaining() <= buffered.start()) {
      return file.read(target, position);
    }
    int count = (int) Math.min(target.remaining(), buffered.end() - position);
    int fromFile = (int) Math.max(0, buffered.start() - position);
    ByteBuffer head = target.slice(target.position(), fromFile);
    while (head.hasRemaining() && file.read(head, position + head.position()) >= 0) {
      // A read may return fewer bytes than requested.
    }
    head.put(new byte[head.remaining()]); // A gap, which an overwrite has yet to fill.
    int skipped = (int) (position + fromFile - buffered.start());
    target.put(target.position() + fromFile, buffered.bytes(), skipped, count - fromFile);
    target.position(target.position() + count);
    return count;
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    flush();
    file.write(source, position);
  }

  @Override
  public void write(ByteBuffer[] sources, long position) throws IOException {
    flush();
    file.write(sources, position);
  }

  @Override
  public void writeUncached(ByteBuffer[] sources, long position) throws IOException {
    flush();
    file.writeUncached(sources, position);
  }

  @Override
  public long size() throws IOException {
    Tail buffered = snapshot();
    return Math.max(file.size(), buffered == null ? 0 : buffered.end());
  }

  @Override
  public void truncate(long length) throws IOException {
    flush();
    file.truncate(length);
  }

  @Override
  public void force() throws IOException {
    file.force();
  }

  @Override
  public void close() throws IOException {
    try {
      file.close(); // First, so that a reader fails rather than misses the buffered bytes.
    } finally {
      synchronized (this) {
        closed = true;
        dropTail();
      }
    }
  }

  @Override
  public String toString() {
    return file.toString();
  }
}
