package io.leasefs.hadoop;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.apache.hadoop.fs.FileRange;

/** Reads the ranges of a vectored read in parallel, each directly into its own buffer. */
final class VectoredReads {
  private static final int THREADS = Math.max(8, 2 * Runtime.getRuntime().availableProcessors());
  private static final int QUEUED_RANGES = 256;
  private static final int IDLE_SECONDS = 30;
  private static final Executor POOL = newPool();

  /** Fills a buffer from a file offset. */
  interface Source {
    void fill(long position, ByteBuffer target) throws IOException;
  }

  private VectoredReads() {}

  static void start(
      List<? extends FileRange> ranges,
      IntFunction<ByteBuffer> allocate,
      Consumer<ByteBuffer> release,
      Source source)
      throws EOFException {
    Objects.requireNonNull(allocate, "allocate");
    Objects.requireNonNull(release, "release");
    for (FileRange range : validateAndSort(ranges)) {
      // A pool may return a larger buffer than was asked for.
      ByteBuffer buffer = allocate.apply(range.getLength()).clear().limit(range.getLength());
      CompletableFuture<ByteBuffer> data = new CompletableFuture<>();
      range.setData(data);
      POOL.execute(() -> {
        try {
          source.fill(range.getOffset(), buffer);
          data.complete(buffer.flip());
        } catch (Throwable failure) {
          try {
            release.accept(buffer);
          } finally {
            data.completeExceptionally(failure);
          }
        }
      });
    }
  }

  /** Hadoop has a method for this only from 3.4.1. */
  private static List<FileRange> validateAndSort(List<? extends FileRange> ranges)
      throws EOFException {
    List<FileRange> sorted = new ArrayList<>(ranges);
    sorted.sort(Comparator.comparingLong(FileRange::getOffset));
    FileRange previous = null;
    for (FileRange range : sorted) {
      if (range.getLength() < 0) {
        throw new IllegalArgumentException(range + ": negative length");
      }
      if (range.getOffset() < 0) {
        throw new EOFException(range + ": negative offset");
      }
      if (previous != null && range.getOffset() - previous.getOffset() < previous.getLength()) {
        throw new IllegalArgumentException(range + " overlaps " + previous);
      }
      previous = range;
    }
    return sorted;
  }

  private static Executor newPool() {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(QUEUED_RANGES),
            task -> {
              Thread thread = new Thread(task, "leasefs-vectored-read");
              thread.setDaemon(true);
              return thread;
            },
            new ThreadPoolExecutor.CallerRunsPolicy());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
