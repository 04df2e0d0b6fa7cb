package io.leasefs.common.concurrent;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/** Reuses buffers of one size, most recently returned first. Thread-safe. */
public final class BufferPool {
  /** Direct buffers start at a multiple of this, as direct disk I/O requires. */
  public static final int PAGE_BYTES = 4 << 10;

  private final int bufferBytes;
  private final int maxIdle;
  private final boolean direct;
  private final ArrayDeque<ByteBuffer> idle = new ArrayDeque<>();

  /** Creates a pool of heap buffers that keeps at most {@code maxIdle} unused ones. */
  public BufferPool(int bufferBytes, int maxIdle) {
    this(bufferBytes, maxIdle, false);
  }

  private BufferPool(int bufferBytes, int maxIdle, boolean direct) {
    this.bufferBytes = bufferBytes;
    this.maxIdle = maxIdle;
    this.direct = direct;
  }

  /** Creates a pool of direct buffers that keeps at most {@code maxIdle} unused ones. */
  public static BufferPool direct(int bufferBytes, int maxIdle) {
    return new BufferPool(bufferBytes, maxIdle, true);
  }

  /** Returns a cleared buffer, allocating one if none is idle. */
  public ByteBuffer take() {
    synchronized (this) {
      ByteBuffer buffer = idle.pollLast();
      if (buffer != null) {
        return buffer.clear();
      }
    }
    if (!direct) {
      return ByteBuffer.allocate(bufferBytes);
    }
    ByteBuffer padded = ByteBuffer.allocateDirect(bufferBytes + PAGE_BYTES);
    return padded.slice(PAGE_BYTES - padded.alignmentOffset(0, PAGE_BYTES), bufferBytes);
  }

  /** Returns a buffer to the pool. Neither it nor any view of it may be used afterwards. */
  public synchronized void give(ByteBuffer buffer) {
    if (buffer.capacity() == bufferBytes && idle.size() < maxIdle) {
      idle.addLast(buffer);
    }
  }

  /** Returns the total capacity of the unused buffers. */
  public synchronized long idleBytes() {
    return (long) idle.size() * bufferBytes;
  }
}
