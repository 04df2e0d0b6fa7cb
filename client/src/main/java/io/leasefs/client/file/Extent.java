package io.leasefs.client.file;

import io.leasefs.client.buffer.BoundedBufferPool.Loan;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.LeaseFsException;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Up to 1 MiB of adjacent bytes on their way to a file. {@link OpenFile} fills it under its lock.
 * After that it belongs to whoever claims it first, either to send it or to drop it.
 */
final class Extent {
  private static final int MIN_BYTES = 256;
  private static final Loan ENDED = Loan.unpooled(ByteBuffer.allocate(0));

  /** The place in the file, or {@link Descriptor#APPEND}. */
  final long offset;

  /** The descriptors that have reported these bytes as written, and must be told of their loss. */
  final Set<Descriptor> writers = new LinkedHashSet<>();

  /** Completes when every replica has the bytes. */
  final CompletableFuture<Void> acknowledged = new CompletableFuture<>();

  long writtenMillis;

  private final StreamBuffers buffers;
  private final BiConsumer<Extent, @Nullable LeaseFsException> onEnd;
  private final AtomicBoolean claimed = new AtomicBoolean();
  private Loan loan;
  private boolean deniedBuffer;
  private int length;

  /**
   * Creates an empty extent with room for at least this many bytes.
   *
   * @param onEnd receives the failure, if any, before {@link #acknowledged} completes
   */
  Extent(
      long offset,
      int bytes,
      boolean expectsMore,
      StreamBuffers buffers,
      BiConsumer<Extent, @Nullable LeaseFsException> onEnd) {
    this.onEnd = onEnd;
    this.offset = offset;
    this.buffers = buffers;
    Loan shared = tryTakePooled(expectsMore ? Frame.MAX_PAYLOAD : bytes);
    this.loan = shared != null ? shared : allocate(bytes);
  }

  boolean isAppend() {
    return offset == Descriptor.APPEND;
  }

  int length() {
    return length;
  }

  /** The offset after the last byte; 0 for an append, whose place is not known. */
  long end() {
    return isAppend() ? 0 : offset + length;
  }

  /** Whether it needed a shared buffer and got none. Its writer must then wait for it. */
  boolean lacksBuffer() {
    return deniedBuffer;
  }

  /**
   * Copies as much as continues or overwrites the content and fits, and advances the source. An
   * append is copied whole or not at all.
   */
  void add(long at, ByteBuffer source) {
    boolean appends = at == Descriptor.APPEND;
    if (appends != isAppend() || (!appends && (at < offset || at > end()))) {
      return;
    }
    int from = appends ? length : (int) (at - offset);
    growTo((int) Math.min(Frame.MAX_PAYLOAD, (long) from + source.remaining()));
    int bytes = Math.min(source.remaining(), loan.buffer().capacity() - from);
    if (!appends || bytes == source.remaining()) {
      loan.buffer().put(from, source, source.position(), bytes);
      source.position(source.position() + bytes);
      length = Math.max(length, from + bytes);
    }
  }

  /** Takes over the unclaimed extent that begins at its end, unless that needs a shared buffer. */
  boolean absorb(Extent next) {
    if (length + next.length
        > Math.max(loan.buffer().capacity(), StreamBuffers.MAX_UNPOOLED_BYTES)) {
      return false;
    }
    add(next.offset, next.bytes());
    writers.addAll(next.writers);
    next.loan.release();
    return true;
  }

  private void growTo(int needed) {
    int capacity = loan.buffer().capacity();
    if (needed <= capacity) {
      return;
    }
    Loan larger = tryTakePooled(needed);
    if (larger == null) {
      if (capacity >= StreamBuffers.MAX_UNPOOLED_BYTES) {
        return;
      }
      larger = allocate(Math.min(StreamBuffers.MAX_UNPOOLED_BYTES, 2 * needed));
    }
    larger.buffer().put(0, loan.buffer(), 0, length);
    loan.release();
    loan = larger;
  }

  private @Nullable Loan tryTakePooled(int bytes) {
    if (bytes <= StreamBuffers.MAX_UNPOOLED_BYTES) {
      return null;
    }
    Loan small = bytes <= SmallFiles.MAX_FILE_BYTES ? buffers.smallFiles().tryTake() : null;
    Loan taken = small != null ? small : buffers.frames().tryTake();
    deniedBuffer = taken == null;
    return taken;
  }

  private static Loan allocate(int bytes) {
    return Loan.unpooled(ByteBuffer.allocate(Math.max(MIN_BYTES, bytes)));
  }

  ByteBuffer bytes() {
    return loan.buffer().slice(0, length);
  }

  /** Like {@link #bytes}, but still valid after the extent's end. Copies only a shared buffer. */
  ByteBuffer unsharedBytes() {
    return loan.isPooled() ? ByteBuffer.allocate(length).put(bytes()).flip() : bytes();
  }

  /** Returns true for the first caller, who must then {@link #finish} or {@link #fail} it. */
  boolean claim() {
    return claimed.compareAndSet(false, true);
  }

  /**
   * @param reusable false if a transport may still be reading the bytes
   */
  void finish(boolean reusable) {
    endLoan(reusable);
    onEnd.accept(this, null);
    acknowledged.complete(null);
  }

  void fail(Throwable failure, boolean reusable) {
    endLoan(reusable);
    LeaseFsException cause = Futures.failureOf(failure);
    onEnd.accept(this, cause);
    acknowledged.completeExceptionally(cause);
  }

  /** Fails it unless it has been claimed. */
  void drop(Throwable failure) {
    if (claim()) {
      fail(failure, true);
    }
  }

  private void endLoan(boolean reusable) {
    if (reusable) {
      loan.release();
    } else {
      loan.discard();
    }
    loan = ENDED; // No limit counts the buffer any more, and the extent may stay reachable.
  }
}
