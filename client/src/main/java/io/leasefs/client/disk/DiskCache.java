package io.leasefs.client.disk;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.leasefs.client.disk.Segment.Extent;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.Frame;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.edge.Scheduler;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps ranges of contents that never change in a directory that nobody else writes. The clients of
 * a process may share it, each through its {@link CachedChunks}.
 *
 * <p>Thread-safe; never blocks and never fails. The disk is used only on the pool's threads. A read
 * that fails or is late is a miss, and bytes that the disk cannot take are dropped.
 */
public final class DiskCache {
  private static final Logger log = LoggerFactory.getLogger(DiskCache.class);

  /** After this time a read is a miss, and so are all others until the disk has answered it. */
  public static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Writes wait for this long, so that adjacent ranges become one extent. */
  private static final long WRITE_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int MAX_EXTENT_BYTES = Frame.MAX_PAYLOAD;
  private static final long MIN_SEGMENT_BYTES = 256 << 10;
  private static final long MAX_SEGMENT_BYTES = 64 << 20;
  private static final int SEGMENTS = 32;
  private static final long MAX_QUEUED_BYTES = 32 << 20;

  /** The heap that an extent takes in the table, or a range in the queue besides its bytes. */
  private static final int HEAP_BYTES_PER_EXTENT = 128;

  /** Adjacent ranges that wait to be written. */
  private record Run(Key start, List<byte[]> parts) {}

  /** Tells the caches of different processes apart. */
  final long id;

  final long capacityBytes;
  final ExtentTable table;
  private final CompletableFuture<Disk> disk;
  private final Executor pool;
  private final Clock clock;
  private final Scheduler scheduler;
  private final long segmentBytes;
  private final long maxQueuedBytes;
  private final AtomicInteger lateReads = new AtomicInteger();

  // Guarded by this. The runs are filed under their ends.
  private Map<Key, Run> runs = new LinkedHashMap<>();
  private long runBytes;
  private long writingBytes;
  private long nextWarningNanos;

  /** The last task that changes the disk. Each waits for the one before it. Guarded by this. */
  private CompletableFuture<Void> lastChange;

  // Used only by those tasks.
  private @Nullable Segment current;
  private long lastNumber;

  /**
   * Stores nothing until it has the disk. Then it loads the index, during which reads may miss.
   *
   * @param heapBytes the index takes up to an eighth of this, and the queue up to a thirty-second
   */
  public DiskCache(
      CompletableFuture<Disk> disk,
      long capacityBytes,
      long heapBytes,
      Executor pool,
      Clock clock,
      Scheduler scheduler) {
    this.disk = disk;
    this.capacityBytes = capacityBytes;
    this.pool = pool;
    this.clock = clock;
    this.scheduler = scheduler;
    this.id = clock.nanos() ^ Long.reverse(clock.wallMillis());
    this.table = new ExtentTable(capacityBytes, heapBytes / 8 / HEAP_BYTES_PER_EXTENT);
    this.segmentBytes =
        Longs.constrainToRange(capacityBytes / SEGMENTS, MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES);
    this.maxQueuedBytes = Math.min(MAX_QUEUED_BYTES, heapBytes / 32);
    this.nextWarningNanos = clock.nanos();
    this.lastChange = disk.thenRunAsync(this::load, pool);
  }

  /** Completes with the verified bytes of a range, or with nothing if any of them is missing. */
  CompletableFuture<List<ByteBuffer>> read(Key from, long end) {
    List<Extent> extents = find(from, end);
    if (extents.isEmpty()) {
      return CompletableFuture.completedFuture(List.of());
    }
    CompletableFuture<List<ByteBuffer>> result = new CompletableFuture<>();
    Scheduler.Cancellable timer = scheduler.after(LATE_NANOS, () -> giveUp(result));
    pool.execute(() -> {
      if (result.isDone() || !result.complete(read(extents, from.offset(), end))) {
        lateReads.decrementAndGet();
      }
      timer.cancel();
    });
    return result;
  }

  /** Returns the extents of a range, if a read of it is expected to hit. */
  List<Extent> find(Key from, long end) {
    return lateReads.get() == 0 ? table.find(from, end) : List.of();
  }

  private void giveUp(CompletableFuture<List<ByteBuffer>> read) {
    lateReads.incrementAndGet();
    if (read.complete(List.of())) {
      warn("a read is late");
    } else {
      lateReads.decrementAndGet();
    }
  }

  private List<ByteBuffer> read(List<Extent> extents, long from, long end) {
    List<ByteBuffer> parts = new ArrayList<>();
    long at = from;
    for (Extent extent : extents) {
      long to = Math.min(end, extent.end());
      try {
        extent.segment().read(extent, at, to, parts);
      } catch (IOException | RuntimeException failure) {
        table.unreadable(extent);
        warn(failure.getMessage());
        return List.of();
      }
      table.hit(extent.segment(), to - at, clock.wallMillis());
      at = to;
    }
    return Collections.unmodifiableList(parts);
  }

  /** Copies the remaining bytes, to write them later if there is room. */
  void store(Key from, ByteBuffer bytes) {
    boolean hasDisk = disk.isDone() && !disk.isCompletedExceptionally();
    if (hasDisk && table.missed(bytes.remaining(), clock.wallMillis())) {
      for (int at = 0; at < bytes.remaining(); at += MAX_EXTENT_BYTES) {
        byte[] part = new byte[Math.min(MAX_EXTENT_BYTES, bytes.remaining() - at)];
        bytes.get(bytes.position() + at, part);
        enqueue(from.at(from.offset() + at), part);
      }
    }
  }

  private synchronized void enqueue(Key from, byte[] part) {
    long heapBytes = (long) part.length + HEAP_BYTES_PER_EXTENT;
    if (writingBytes + runBytes + heapBytes > maxQueuedBytes) {
      return;
    }
    if (runs.isEmpty()) {
      scheduler.after(WRITE_DELAY_NANOS, () -> Futures.ignore(flush()));
    }
    Key end = from.at(from.offset() + part.length);
    Run run = runs.get(from);
    if (run != null && end.offset() - run.start().offset() <= MAX_EXTENT_BYTES) {
      runs.remove(from);
    } else {
      run = new Run(from, new ArrayList<>());
    }
    run.parts().add(part);
    runs.merge(end, run, (one, other) -> one.start().compareTo(other.start()) < 0 ? one : other);
    runBytes += heapBytes;
    if (runBytes >= maxQueuedBytes / 4) {
      Futures.ignore(flush());
    }
  }

  /** Completes when the index is loaded, and all that has been stored is written or dropped. */
  public synchronized CompletableFuture<Void> flush() {
    if (!runs.isEmpty()) {
      Iterable<Run> batch = runs.values();
      long bytes = runBytes;
      runs = new LinkedHashMap<>();
      runBytes = 0;
      writingBytes += bytes;
      lastChange = lastChange.thenRunAsync(() -> write(batch, bytes), pool);
    }
    return lastChange;
  }

  private void write(Iterable<Run> batch, long heapBytes) {
    Closeable files = this::closeFiles;
    try (files) {
      for (Run run : batch) {
        write(run.start(), Bytes.concat(run.parts().toArray(byte[][]::new)));
      }
    } catch (IOException | RuntimeException failure) {
      warn(failure.getMessage());
      if (current != null && current.extents.isEmpty()) {
        evict(current);
      }
      current = null;
      if (failure instanceof DiskFullException) {
        evict(table.evictable(clock.wallMillis()));
      }
    } finally {
      synchronized (this) {
        writingBytes -= heapBytes;
      }
    }
  }

  private void write(Key key, byte[] bytes) throws IOException {
    if (!table.find(key, key.offset() + bytes.length).isEmpty()) {
      return;
    }
    int storedBytes = Segment.storedBytes(bytes.length);
    while (!table.hasRoom(storedBytes)) {
      if (!evict(table.evictable(clock.wallMillis()))) {
        return;
      }
    }
    Segment segment = current;
    if (segment == null
        || segment.chargedBytes - Segment.OVERHEAD_BYTES >= segmentBytes
        || segment.extents.size() >= Segment.MAX_EXTENTS) {
      closeFiles();
      lastNumber = Math.max(lastNumber + 1, clock.wallMillis());
      segment = new Segment(disk.join(), lastNumber);
      current = segment;
      table.add(segment);
    }
    table.charge(segment, storedBytes); // An append that fails may also take this space.
    table.add(segment.append(key, bytes));
  }

  private void closeFiles() throws IOException {
    if (current != null) {
      current.closeFiles();
    }
  }

  /** Returns false if there is no segment, or if its files remain and so keep their space. */
  private boolean evict(@Nullable Segment segment) {
    if (segment == null) {
      return false;
    }
    if (segment.equals(current)) {
      current = null;
    }
    table.remove(segment);
    try {
      segment.delete();
      return true;
    } catch (IOException failure) {
      table.charge(segment, segment.chargedBytes);
      warn(failure.getMessage());
      return false;
    }
  }

  private void load() {
    try {
      for (long number : Segment.list(disk.join())) {
        lastNumber = number;
        load(new Segment(disk.join(), number));
      }
    } catch (IOException | RuntimeException failure) {
      warn(failure.getMessage());
    }
  }

  private void load(Segment segment) {
    table.add(segment);
    try {
      table.charge(segment, segment.load());
    } catch (IOException failure) {
      segment.extents.clear();
      warn(failure.getMessage());
    }
    segment.extents.forEach(table::add);
    if (segment.extents.isEmpty()) {
      evict(segment);
    }
    for (Segment surplus; (surplus = table.surplus()) != null; ) {
      evict(surplus);
    }
  }

  private synchronized void warn(@Nullable String problem) {
    if (clock.nanos() - nextWarningNanos >= 0) {
      nextWarningNanos = clock.nanos() + WARNING_INTERVAL_NANOS;
      log.warn("the disk cache has a problem, so more is read from the cluster: {}", problem);
    }
  }
}
