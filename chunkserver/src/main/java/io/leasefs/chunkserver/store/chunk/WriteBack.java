package io.leasefs.chunkserver.store.chunk;

import com.google.common.util.concurrent.MoreExecutors;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Decides how writes reach one disk, so that a slow disk gets long requests and few fsyncs.
 * Thread-safe.
 *
 * <p>Large payloads bypass the page cache. On a slow disk their streams take turns, and each writes
 * all that has arrived meanwhile. Smaller payloads collect in the cache, and a flush of the whole
 * disk writes each file's part in one piece. Streams wait while the flushes lag behind. Chunks that
 * are sealed in quick succession share such a flush too.
 */
public final class WriteBack {
  /** A hard disk stays below this rate as soon as it seeks between writes. */
  private static final long SLOW_BYTES_PER_SECOND = 100L << 20;

  private static final long SAMPLE_NANOS = 500_000_000L;

  /** A disk counts as slow for this long after such a sample. */
  private static final long SLOW_NANOS = 20_000_000_000L;

  /** This much cached payload starts a flush. At twice as much, streams wait for its start. */
  public static final long FLUSH_BYTES = 64L << 20;

  /** A seal shares a flush if this many precede it within {@link #BURST_NANOS}. */
  private static final int BURST_SEALS = 4;

  private static final long BURST_NANOS = 2_000_000_000L;

  private final Clock clock;
  private final Runnable startFlush;

  // Guarded by this.
  private final ArrayDeque<Long> sealTimes = new ArrayDeque<>();
  private final List<Runnable> waiting = new ArrayList<>();
  private long cachedBytes;
  private boolean sealsWait;
  private int uncachedWrites;
  private long sampledAt;
  private long sampleNanos;
  private long sampleBytes;
  private long slowUntil;
  private @Nullable Executor turns;

  /** {@code startFlush} is called when {@link #isFlushDue} becomes true, and must not block. */
  public WriteBack(Clock clock, Runnable startFlush) {
    this.clock = clock;
    this.startFlush = startFlush;
    this.slowUntil = clock.nanos();
  }

  /** Writes adjacent payloads. Blocks. */
  void write(DiskFile file, ByteBuffer[] payloads, long position) throws IOException {
    long bytes = 0;
    for (ByteBuffer payload : payloads) {
      bytes += payload.remaining();
    }
    if (payloads[0].remaining() >= ChunkFile.UNCACHED_PAYLOAD) {
      beginUncached();
      try {
        file.writeUncached(payloads, position);
      } finally {
        endUncached(bytes);
      }
    } else {
      file.write(payloads, position);
      if (addCached(bytes)) {
        startFlush.run();
      }
    }
  }

  /** Returns where a stream's next batch should run, given the disk's threads. */
  synchronized Executor executorForStreams(Executor blocking) {
    if (clock.nanos() - slowUntil >= 0) {
      return blocking;
    }
    if (turns == null) {
      turns = MoreExecutors.newSequentialExecutor(blocking);
    }
    return turns;
  }

  private synchronized void beginUncached() {
    if (uncachedWrites++ == 0) {
      sampledAt = clock.nanos();
    }
  }

  /** Measures the total rate of all streams, over the time in which any of them writes. */
  private synchronized void endUncached(long bytes) {
    long now = clock.nanos();
    uncachedWrites--;
    sampleBytes += bytes;
    sampleNanos += now - sampledAt;
    sampledAt = now;
    if (sampleNanos >= SAMPLE_NANOS) {
      if (sampleBytes * 1e9 / sampleNanos < SLOW_BYTES_PER_SECOND) {
        slowUntil = now + SLOW_NANOS;
      }
      sampleBytes = 0;
      sampleNanos = 0;
    }
  }

  /** Returns whether these bytes have made a flush due. */
  private synchronized boolean addCached(long bytes) {
    boolean wasDue = isFlushDue();
    cachedBytes += bytes;
    return !wasDue && isFlushDue();
  }

  /** Returns whether a stream must wait. If so, {@code resume} runs when the next flush begins. */
  synchronized boolean holds(Runnable resume) {
    return cachedBytes >= 2 * FLUSH_BYTES && waiting.add(resume);
  }

  /** Counts a seal, and returns whether it should share a flush instead of fsyncing its files. */
  synchronized boolean sharesFlush() {
    long now = clock.nanos();
    sealTimes.add(now);
    return sealTimes.size() > BURST_SEALS && now - sealTimes.remove() < BURST_NANOS;
  }

  /** Asks for a flush at the next tick, for a chunk that is already marked as dirty. */
  synchronized void sealWaits() {
    sealsWait = true;
  }

  public synchronized boolean hasWaitingSeals() {
    return sealsWait;
  }

  /** Whether so much is cached that a flush should not wait for a tick. */
  public synchronized boolean isFlushDue() {
    return cachedBytes >= FLUSH_BYTES;
  }

  /** To be called before a flush looks for dirty chunks. */
  public void flushBegins() {
    List<Runnable> resumed;
    synchronized (this) {
      cachedBytes = 0;
      sealsWait = false;
      resumed = List.copyOf(waiting);
      waiting.clear();
    }
    resumed.forEach(Runnable::run);
  }
}
