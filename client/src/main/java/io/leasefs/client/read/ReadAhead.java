package io.leasefs.client.read;

import io.leasefs.client.activity.StreamCounter;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.BoundedBufferPool;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.LeaseFsException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/**
 * Reads a file sequentially, from a {@link DirectCursor} or a {@link ReadWindow}. Not thread-safe.
 */
public final class ReadAhead {
  private final Clock clock;
  private final DirectCursor direct;
  private final ReadWindow window;
  private final StreamCounter counter;
  private long position;

  public ReadAhead(AsyncReader reader, BoundedBufferPool pool, int readAheadParts) {
    this.clock = reader.source().edges().clock();
    this.direct = reader.directCursor((long) readAheadParts * ReadWindow.PART);
    this.window = new ReadWindow(reader, pool, readAheadParts, direct::canRead);
    this.counter = new StreamCounter(reader.activity(), reader.path());
  }

  public long position() {
    return position;
  }

  public void seek(long to) {
    position = to;
  }

  /** See {@link ReadWindow#limit}. */
  public void limit(long end) {
    window.limit(end);
  }

  /**
   * Reads into a buffer that has room. Returns the number of bytes, or -1 at the end of the file.
   */
  public int read(ByteBuffer target) {
    window.seek(position);
    int count = window.isInUse() ? 0 : readDirectly(target);
    while (count == 0) {
      count = readFromWindow(target);
    }
    position += Math.max(0, count);
    if (count < 0) {
      counter.flush();
    } else {
      counter.read(count);
    }
    return count;
  }

  private int readDirectly(ByteBuffer target) {
    boolean waits = !direct.hasBuffered(target.remaining());
    long startedAt = waits ? clock.nanos() : 0;
    int count = direct.read(position, window.requestEnd(target.remaining()), target);
    window.skip(count);
    if (waits && count > 0) {
      window.waitedSince(startedAt);
      counter.waitedSince(startedAt);
    }
    return count;
  }

  private int readFromWindow(ByteBuffer target) {
    direct.close();
    try {
      CompletableFuture<?> fetched = window.fetch(target.remaining());
      boolean waits = !fetched.isDone();
      long startedAt = waits ? clock.nanos() : 0;
      Waits.join(fetched);
      if (waits) {
        counter.waitedSince(startedAt);
      }
    } catch (LeaseFsException failed) {
      window.release();
      throw failed;
    }
    int count = window.take(target);
    direct.skip(position, Math.max(0, count));
    return count;
  }

  /** Releases the buffers and the connection. Reads still work. */
  public void release() {
    counter.flush();
    direct.close();
    window.release();
  }
}
