package io.leasefs.client.buffer;

import io.leasefs.common.concurrent.BufferPool;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lends a limited number of buffers of one size. It allocates on demand and keeps every returned
 * buffer, because a dropped direct buffer occupies native memory until a full garbage collection. A
 * loan that is never ended stops counting once it has been garbage collected. Thread-safe; never
 * waits for a buffer.
 */
public final class BoundedBufferPool {
  private final int bufferBytes;
  private final int maxBuffers;
  private volatile BufferPool buffers;

  // Guarded by this.
  private final Set<Reference<Object>> loans = new HashSet<>();
  private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

  public BoundedBufferPool(int bufferBytes, long maxBytes, boolean direct) {
    this.bufferBytes = bufferBytes;
    this.maxBuffers = (int) Math.max(1, maxBytes / bufferBytes);
    this.buffers =
        direct
            ? BufferPool.direct(bufferBytes, maxBuffers)
            : new BufferPool(bufferBytes, maxBuffers);
  }

  /** The use of one buffer. Only the first call that ends it has an effect. */
  public interface Loan {
    ByteBuffer buffer();

    /** Whether the buffer may be lent again after this loan. */
    default boolean isPooled() {
      return false;
    }

    /** Ends the loan. Neither the buffer nor any view of it may be used afterwards. */
    default void release() {}

    /** Ends the loan of a buffer that may still be in use. The pool allocates a replacement. */
    default void discard() {}

    /** Wraps a buffer that belongs to no pool. */
    static Loan unpooled(ByteBuffer buffer) {
      return () -> buffer;
    }
  }

  /** Lends a cleared buffer, or returns null if all are in use. */
  public @Nullable Loan tryTake() {
    PooledLoan loan;
    synchronized (this) {
      if (isExhausted()) {
        return null;
      }
      loan = new PooledLoan();
      loans.add(loan.registration);
    }
    try {
      loan.buffer = buffers.take();
    } catch (OutOfMemoryError noDirectMemory) {
      // Each further attempt would cost half a second of garbage collections.
      buffers = new BufferPool(bufferBytes, maxBuffers);
      loan.buffer = buffers.take();
    }
    return loan;
  }

  public boolean isMostlyFree() {
    return 2 * lent() <= maxBuffers;
  }

  public boolean isExhausted() {
    return lent() >= maxBuffers;
  }

  /** Returns the number of buffers in use. */
  public synchronized int lent() {
    // A view of a collected loan's buffer may still be in use, so its memory is not reused.
    for (Reference<?> lost = collected.poll(); lost != null; lost = collected.poll()) {
      loans.remove(lost);
    }
    return loans.size();
  }

  /** Returns the total capacity of the buffers that wait to be reused. */
  public long idleBytes() {
    return buffers.idleBytes();
  }

  private final class PooledLoan implements Loan {
    private static final ByteBuffer UNALLOCATED = ByteBuffer.allocate(0);

    private final Reference<Object> registration = new WeakReference<>(this, collected);
    private ByteBuffer buffer = UNALLOCATED;

    @Override
    public ByteBuffer buffer() {
      return buffer;
    }

    @Override
    public boolean isPooled() {
      return true;
    }

    @Override
    public void release() {
      synchronized (BoundedBufferPool.this) {
        if (loans.remove(registration)) {
          buffers.give(buffer);
        }
      }
    }

    @Override
    public void discard() {
      synchronized (BoundedBufferPool.this) {
        loans.remove(registration);
      }
    }
  }
}
