package io.leasefs.common.rpc;

import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.rpc.data.Payloads;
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
 * Buffers for payload that arrives over the network, so that it never lies in the heap. Any thread.
 *
 * <h2>Who may use a payload for how long</h2>
 *
 * <ul>
 *   <li>The payload of a received {@code Frame} or {@code PeerMessage} belongs to whoever was
 *       handed the message, for as long as they like. Once nobody reads it any more, {@link
 *       #release} should be called with that very buffer object (views of it do not count, and are
 *       dead too from then on). A buffer that is never released counts as lent until it has been
 *       garbage collected.
 *   <li>The payload of a received {@code ReadPart} or {@code CopyPart} lives until the sink's
 *       {@code accept} returns; it is released then.
 *   <li>A payload that is sent is read before {@code send} or {@code accept} returns, and not
 *       touched later: its sender may reuse it at once.
 * </ul>
 *
 * Small payloads, and those that arrive while all buffers are lent, are plain heap buffers. The
 * pool keeps every returned buffer, because a dropped one would occupy native memory until the next
 * full garbage collection.
 */
public final class PayloadPool implements Payloads {
  /** Up to here a payload gets a heap buffer of its own. */
  static final int HEAP_BYTES = 4 << 10;

  private static final int SMALL_BYTES = 64 << 10;
  public static final int LARGE_BYTES = 1 << 20;
  private static final long MAX_SHARED_BYTES = 128L << 20;

  // The rest of the direct memory is Netty's. To run into its limit would cost half a second of
  // garbage collections each time.
  static final PayloadPool SHARED =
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
  PayloadPool(long maxBytes) {
    this.small =
        new SizeClass(SMALL_BYTES, maxBytes / 8, () -> BufferPool.allocateAligned(SMALL_BYTES));
    this.large = new SizeClass(LARGE_BYTES, maxBytes, () -> largeMemory.get());
  }

  /** Sets the source of this process's page-aligned buffers of {@link #LARGE_BYTES}. */
  public static void allocateLargeFrom(Supplier<ByteBuffer> memory) {
    SHARED.largeMemory = memory;
  }

  /**
   * Gives the payload of a received message back. Does nothing for any other buffer, or the second
   * time.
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

  /** Bytes that wait to be used again. */
  long idleBytes() {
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
