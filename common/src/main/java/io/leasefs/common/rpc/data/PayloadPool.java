package io.leasefs.common.rpc.data;

import io.leasefs.common.concurrent.BufferPool;
import io.netty.util.internal.PlatformDependent;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Buffers that keep payload received from the network out of the heap. Thread-safe.
 *
 * <h2>Ownership</h2>
 *
 * <ul>
 *   <li>The payload of a received {@code Frame} or {@code PeerMessage} belongs to the receiver of
 *       the message, with no time limit. When it is no longer needed, pass the same buffer object,
 *       not a view of it, to {@link #release}; that also invalidates its views. A buffer that is
 *       never released counts as in use until it is garbage collected.
 *   <li>The payload of a received {@code ReadPart} or {@code CopyPart} is released when the sink's
 *       {@code accept} returns.
 *   <li>An outgoing payload is read before {@code send} or {@code accept} returns, so its sender
 *       may reuse it at once.
 * </ul>
 *
 * Small payloads, and those that arrive while all buffers are in use, get plain heap buffers. The
 * pool keeps every returned buffer, because a dropped one would occupy native memory until the next
 * full garbage collection.
 */
public final class PayloadPool implements Payloads {
  /** Payloads up to this size get their own heap buffer. */
  static final int HEAP_BYTES = 4 << 10;

  private static final int SMALL_BYTES = 64 << 10;
  public static final int LARGE_BYTES = 1 << 20;
  private static final long MAX_SHARED_BYTES = 128L << 20;

  // Leaves the rest of the direct memory to Netty. Each time the JVM's limit is reached, garbage
  // collections would take half a second.
  public static final PayloadPool SHARED =
      new PayloadPool(Math.min(MAX_SHARED_BYTES, PlatformDependent.maxDirectMemory() / 4));

  private volatile Supplier<ByteBuffer> largeMemory = () -> BufferPool.allocateAligned(LARGE_BYTES);
  private final SizeClass small;
  private final SizeClass large;

  // Guarded by this.
  private final Map<Loan, Loan> loans = new HashMap<>();
  private final ReferenceQueue<ByteBuffer> collected = new ReferenceQueue<>();

  /**
   * Creates a pool of at most {@code maxBytes} in large buffers and an eighth more in small ones.
   */
  public PayloadPool(long maxBytes) {
    this.small =
        new SizeClass(SMALL_BYTES, maxBytes / 8, () -> BufferPool.allocateAligned(SMALL_BYTES));
    this.large = new SizeClass(LARGE_BYTES, maxBytes, () -> largeMemory.get());
  }

  /** Sets the source of this process's page-aligned buffers of {@link #LARGE_BYTES}. */
  public static void allocateLargeFrom(Supplier<ByteBuffer> memory) {
    SHARED.largeMemory = memory;
  }

  /**
   * Returns the payload of a received message to the pool. Does nothing for any other buffer, or if
   * it was already released.
   */
  public static void release(ByteBuffer payload) {
    SHARED.giveBack(payload);
  }

  /** Returns the number of payload buffers in use in this process; zero when it is idle. */
  public static int buffersInUse() {
    return SHARED.lent();
  }

  @Override
  public ByteBuffer take(int length) {
    SizeClass size = length <= SMALL_BYTES ? small : large;
    if (length <= HEAP_BYTES || length > LARGE_BYTES || !reserve(size)) {
      return ByteBuffer.allocate(length);
    }
    ByteBuffer whole;
    try {
      whole = size.buffers.take();
    } catch (OutOfMemoryError e) {
      synchronized (this) {
        size.lent--;
      }
      return ByteBuffer.allocate(length);
    }
    ByteBuffer view = whole.duplicate().clear().limit(length);
    Loan loan = new Loan(view, whole, collected);
    synchronized (this) {
      loans.put(loan, loan);
    }
    return view;
  }

  private synchronized boolean reserve(SizeClass size) {
    // Other views of a collected buffer may still be in use, so its memory is not reused.
    for (Reference<?> lost = collected.poll(); lost != null; lost = collected.poll()) {
      Loan loan = loans.remove((Loan) lost);
      if (loan != null) {
        sizeOf(loan).lent--;
      }
    }
    if (size.lent >= size.limit) {
      return false;
    }
    size.lent++;
    return true;
  }

  @Override
  public void giveBack(ByteBuffer payload) {
    if (!payload.isDirect()) {
      return;
    }
    synchronized (this) {
      Loan loan = loans.remove(new Loan(payload, payload, null));
      if (loan != null) {
        sizeOf(loan).buffers.give(loan.whole);
        sizeOf(loan).lent--;
      }
    }
  }

  private SizeClass sizeOf(Loan loan) {
    return loan.whole.capacity() == SMALL_BYTES ? small : large;
  }

  /** Returns the total size of the free buffers. */
  public long idleBytes() {
    return small.buffers.idleBytes() + large.buffers.idleBytes();
  }

  /** The number of buffers that have not been returned. */
  synchronized int lent() {
    return small.lent + large.lent;
  }

  /** The buffers of one size. */
  private static final class SizeClass {
    final int limit;
    final BufferPool buffers;

    /** Guarded by the pool. */
    int lent;

    SizeClass(int bufferBytes, long maxBytes, Supplier<ByteBuffer> allocator) {
      this.limit = (int) Math.max(1, maxBytes / bufferBytes);
      this.buffers = new BufferPool(bufferBytes, limit, allocator);
    }
  }

  /** A lent view, compared by identity and held weakly. */
  private static final class Loan extends WeakReference<ByteBuffer> {
    final ByteBuffer whole;
    private final int hash;

    Loan(ByteBuffer view, ByteBuffer whole, @Nullable ReferenceQueue<ByteBuffer> collected) {
      super(view, collected);
      this.whole = whole;
      this.hash = System.identityHashCode(view);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      ByteBuffer view = get();
      return this == other || (view != null && other instanceof Loan loan && loan.refersTo(view));
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }
}
