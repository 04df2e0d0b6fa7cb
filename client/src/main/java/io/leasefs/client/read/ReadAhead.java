package io.leasefs.client.read;

import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.BoundedBufferPool;
import io.leasefs.client.buffer.BoundedBufferPool.Loan;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.Frame;
import io.leasefs.common.error.LeaseFsException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;

/** Reads a file sequentially, and requests more parts ahead the longer it does. Not thread-safe. */
public final class ReadAhead {
  private static final int PART = Frame.MAX_PAYLOAD;
  private static final int MIN_TAIL_PART = 4 << 10;

  private final AsyncReader reader;
  private final BoundedBufferPool pool;
  private final int maxParts;
  private final DirectCursor direct;

  private final ArrayDeque<Part> ahead = new ArrayDeque<>();
  private long position;
  private int wantedParts = 1;

  /** How much to request beyond the sealed chunks, where the length is unknown. Grows with use. */
  private int tailPartBytes = MIN_TAIL_PART;

  /** A requested range. Its buffer is filled once the future completes. */
  private record Part(long from, int bytes, Loan loan, CompletableFuture<Integer> filled) {}

  public ReadAhead(AsyncReader reader, BoundedBufferPool pool, int readAheadParts) {
    this.reader = reader;
    this.pool = pool;
    this.maxParts = 1 + readAheadParts;
    this.direct = reader.directCursor((long) readAheadParts * PART);
  }

  public long position() {
    return position;
  }

  public void seek(long to) {
    position = to;
  }

  /**
   * Reads into a buffer that has room. Returns the number of bytes, or -1 at the end of the file.
   */
  public int read(ByteBuffer target) {
    dropAheadAfterSeek();
    if (ahead.isEmpty()) {
      int count = direct.read(position, Long.MAX_VALUE, target);
      if (count > 0) {
        position += count;
        return count;
      }
      int bytes = partBytes(position, target.remaining());
      if (!tryRequest(position, bytes)) {
        request(position, StreamBuffers.MAX_UNPOOLED_BYTES);
      }
    }
    askAhead();
    Part part = ahead.getFirst();
    int filled;
    try {
      filled = Waits.join(part.filled());
    } catch (LeaseFsException failed) {
      dropAhead();
      throw failed;
    }
    int skip = (int) (position - part.from());
    if (filled <= skip) {
      dropAhead();
      // A part fetched before a seek does not prove that the file still ends there.
      return skip > 0 ? read(target) : -1;
    }
    int count = Math.min(target.remaining(), filled - skip);
    ByteBuffer bytes = part.loan().buffer().duplicate();
    bytes.position(skip).limit(skip + count);
    target.put(bytes);
    position += count;
    if (skip + count == filled) {
      consumed(part, filled);
    }
    return count;
  }

  /** Releases the buffers and the connection. Reads still work. */
  public void release() {
    direct.close();
    dropAhead();
    wantedParts = 1;
  }

  private void dropAheadAfterSeek() {
    Part first = ahead.peekFirst();
    if (first != null && (position < first.from() || position >= first.from() + first.bytes())) {
      dropAhead();
      wantedParts = 1;
    }
  }

  private void askAhead() {
    long sealedEnd = reader.sealedEnd();
    while (ahead.size() < wantedParts) {
      Part last = ahead.peekLast();
      long from = last == null ? position : last.from() + last.bytes();
      if (from >= sealedEnd || direct.canRead(from) || !tryRequest(from, partBytes(from, 0))) {
        return;
      }
    }
  }

  private int partBytes(long from, int wanted) {
    long sealedBytes = reader.sealedEnd() - from;
    return (int) Math.min(PART, sealedBytes > 0 ? sealedBytes : Math.max(tailPartBytes, wanted));
  }

  /** Returns false if the part needs a shared buffer and none is free. */
  private boolean tryRequest(long from, int bytes) {
    if (bytes <= StreamBuffers.MAX_UNPOOLED_BYTES) {
      request(from, bytes);
      return true;
    }
    Loan loan = pool.tryTake();
    if (loan != null) {
      request(from, bytes, loan);
    }
    return loan != null;
  }

  private void request(long from, int bytes) {
    request(from, bytes, Loan.unpooled(ByteBuffer.allocate(bytes)));
  }

  private void request(long from, int bytes, Loan loan) {
    ahead.addLast(new Part(from, bytes, loan, reader.read(from, loan.buffer().limit(bytes))));
  }

  private void consumed(Part part, int filled) {
    ahead.removeFirst();
    part.loan().release();
    if (part.from() >= reader.sealedEnd()) {
      tailPartBytes = Math.max(MIN_TAIL_PART, Math.min(PART, 16 * filled));
    }
    if (filled < part.bytes()) {
      // This part was short, so the parts after it would leave a gap.
      dropAhead();
    }
    wantedParts = Math.min(maxParts, wantedParts * 2);
    askAhead();
  }

  private void dropAhead() {
    for (Part part : ahead) {
      // The read may write to the buffer until it completes.
      Futures.onDone(
          part.filled(), count -> part.loan().release(), failure -> part.loan().discard());
    }
    ahead.clear();
  }
}
