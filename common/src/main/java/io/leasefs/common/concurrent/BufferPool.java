package io.leasefs.common.concurrent;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.function.Supplier;

/** Reuses buffers of one size, most recently returned first. Thread-safe. */
public final class BufferPool {
  /** Direct buffers start at a multiple of this, as direct disk I/O requires. */
  public static final int PAGE_BYTES = 4 << 10;

  private final int bufferBytes;
  private final int maxIdle;
  private final Supplier<ByteBuffer> allocator;
  private final ArrayDeque<ByteBuffer> idle = new ArrayDeque<>();

  /** Creates a pool of heap buffers that keeps at most {@code maxIdle} unused ones. */
  public BufferPool(int bufferBytes, int maxIdle) {
    this(bufferBytes, maxIdle, () -> ByteBuffer.allocate(bufferBytes));
  }

  /** Creates a pool of the buffers that {@code allocator} makes. */
  public BufferPool(int bufferBytes, int maxIdle, Supplier<ByteBuffer> allocator) {
    this.bufferBytes = bufferBytes;
    this.maxIdle = maxIdle;
    this.allocator = allocator;
  }

  /** Creates a pool of direct buffers that keeps at most {@code maxIdle} unused ones. */
  public static BufferPool direct(int bufferBytes, int maxIdle) {
    return new BufferPool(bufferBytes, maxIdle, () -> allocateAligned(bufferBytes));
  }

  /** Allocates a direct buffer that starts at a page boundary. */
  public static ByteBuffer allocateAligned(int bytes) {
    ByteBuffer padded = ByteBuffer.allocateDirect(bytes + PAGE_BYTES);
    return padded.slice(PAGE_BYTES - padded.alignmentOffset(0, PAGE_BYTES), bytes);
  }

  /** Returns a cleared buffer, allocating one if none is idle. */
  public ByteBuffer take() {
    synchronized (this) {
      ByteBuffer buffer = idle.pollLast();
      if (buffer != null) {
        return buffer.clear();
      }
    }
    return allocator.get();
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
