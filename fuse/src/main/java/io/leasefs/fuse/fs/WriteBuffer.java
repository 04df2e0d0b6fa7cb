package io.leasefs.fuse.fs;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/** Joins adjacent small writes to one file. Not thread-safe. */
final class WriteBuffer {
  private static final int CAPACITY = 256 << 10;

  /** The number of buffers that one mount may fill at once, for 64 MiB in all. */
  static final int MAX_BUFFERS = 256;

  /** The buffered bytes and their place in the file. */
  record Extent(long offset, ByteBuffer bytes) {}

  private final Semaphore budget;
  private @Nullable ByteBuffer bytes;
  private long offset;

  WriteBuffer(Semaphore budget) {
    this.budget = budget;
  }

  /** Returns false if the bytes neither continue nor overwrite the content, or find no room. */
  boolean tryAdd(long at, ByteBuffer source) {
    int length = source.remaining();
    if (bytes == null) {
      if (length > CAPACITY / 2 || !budget.tryAcquire()) {
        return false;
      }
      bytes = ByteBuffer.allocate(length);
      offset = at;
    }
    if (at < offset || at > end() || at - offset + length > CAPACITY) {
      return false;
    }
    int from = (int) (at - offset);
    int size = Math.max(bytes.position(), from + length);
    if (size > bytes.capacity()) {
      bytes = ByteBuffer.allocate(Math.min(CAPACITY, 2 * size)).put(bytes.flip());
    }
    bytes.put(from, source, source.position(), length).position(size);
    return true;
  }

  /** The offset after the last buffered byte; 0 if there is none. */
  long end() {
    return bytes == null ? 0 : offset + bytes.position();
  }

  /** Empties the buffer. */
  Optional<Extent> take() {
    if (bytes == null) {
      return Optional.empty();
    }
    Extent extent = new Extent(offset, bytes.flip());
    bytes = null;
    budget.release();
    return Optional.of(extent);
  }
}
