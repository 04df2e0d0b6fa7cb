package io.leasefs.s3.bench;

import com.google.common.base.Throwables;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Measures one endpoint in a temporary bucket. */
final class S3Bench {
  private static final int SMALL_BYTES = 4096;
  private static final int LARGE_OBJECTS = 3;
  private static final int LISTED_PAGES = 200;
  private static final int FILL_BATCH = 20_000;

  private interface Step {
    void run(int index) throws IOException;
  }

  private final BenchClient client;
  private final int threads;

  /** The cluster behind the endpoint, if known. It fills and empties the bucket much faster. */
  private final @Nullable LeaseFs cluster;

  private final String bucket =
      "/leasefs-bench-" + HexFormat.of().toHexDigits(new SecureRandom().nextInt());
  private final byte[] block = new byte[1 << 20];

  /** The objects below this index may exist. */
  private int objects;

  /** Creates the bucket. */
  S3Bench(BenchClient client, int threads, @Nullable LeaseFs cluster) throws IOException {
    this.cluster = cluster;
    this.client = client;
    this.threads = threads;
    new SplittableRandom(1).nextBytes(block);
    client.put(bucket, block, 0);
  }

  /** Operations per second. */
  record Rates(double put, double get) {}

  /** Writes and reads {@code count} objects of 4 KiB, after as many to warm up. */
  Rates small(int count) throws IOException {
    var _ = measure(count, threads, SMALL_BYTES);
    return measure(count, threads, SMALL_BYTES);
  }

  /** Writes and reads large objects one at a time, after one to warm up. */
  Rates large(long bytes) throws IOException {
    var _ = measure(1, 1, bytes);
    return measure(LARGE_OBJECTS, 1, bytes);
  }

  private Rates measure(int count, int parallelism, long bytes) throws IOException {
    int first = objects;
    objects += count;
    return new Rates(
        count / seconds(count, parallelism, i -> client.put(path(first + i), block, bytes)),
        count / seconds(count, parallelism, i -> client.get(path(first + i), bytes)));
  }

  /**
   * Fills the bucket to {@code keys} objects, and returns the median milliseconds of a full page.
   */
  double listing(int keys) throws IOException {
    fill(keys);
    SplittableRandom random = new SplittableRandom(1);
    double[] times = new double[2 * LISTED_PAGES];
    for (int i = 0; i < times.length; i++) {
      String after = name(random.nextInt(Math.max(1, objects - 1000)));
      times[i] = seconds(1, 1, _ -> client.list(bucket, after));
    }
    // The first half warms up.
    return 1000
        * Arrays.stream(times, LISTED_PAGES, times.length).sorted().toArray()[LISTED_PAGES / 2];
  }

  private void fill(int keys) throws IOException {
    int first = objects;
    objects = Math.max(objects, keys);
    if (cluster == null) {
      var _ = seconds(objects - first, threads, i -> client.put(path(first + i), block, 0));
      return;
    }
    try (BulkWriter bulk = cluster.bulkWriter()) {
      for (int from = first; from < objects; from += FILL_BATCH) {
        IntStream.range(from, Math.min(objects, from + FILL_BATCH))
            .mapToObj(i -> bulk.put(path(i), ByteBuffer.allocate(0), CreateOptions.DEFAULT))
            .toList()
            .forEach(LeaseFs::join);
      }
    }
  }

  void deleteBucket() throws IOException {
    if (cluster != null) {
      cluster.delete(bucket, true, true);
      return;
    }
    var _ = seconds(objects, threads, i -> client.delete(path(i)));
    client.delete(bucket);
  }

  private String path(int index) {
    return bucket + "/" + name(index);
  }

  private static String name(int index) {
    return "k" + (1_000_000_000 + index);
  }

  private static double seconds(int count, int parallelism, Step step) throws IOException {
    AtomicInteger next = new AtomicInteger();
    Callable<Boolean> worker =
        () -> {
          try {
            for (int i = next.getAndIncrement(); i < count; i = next.getAndIncrement()) {
              step.run(i);
            }
            return true;
          } finally {
            next.set(count);
          }
        };
    long start = System.nanoTime();
    try (ExecutorService pool = Executors.newFixedThreadPool(parallelism)) {
      for (Future<Boolean> result : pool.invokeAll(Collections.nCopies(parallelism, worker))) {
        result.get();
      }
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNull(e.getCause());
      Throwables.throwIfUnchecked(cause);
      throw new IOException(cause.getMessage(), cause);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LeaseFsException(ErrorCode.TIMED_OUT, "interrupted");
    }
    return (System.nanoTime() - start) / 1e9;
  }
}
