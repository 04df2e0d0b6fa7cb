package io.leasefs.tools.s3;

import com.google.common.collect.Streams;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.ObjectVersions.Name;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Versioning;
import io.leasefs.tools.bench.Parallel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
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

  private boolean versioned;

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
    return listInTurns(List.of(this), keys).getFirst();
  }

  /** Like {@link #listing} for several buckets, so that a change in speed affects all of them. */
  static List<Double> listInTurns(List<S3Bench> benches, int keys) throws IOException {
    for (S3Bench bench : benches) {
      bench.fill(keys);
    }
    SplittableRandom random = new SplittableRandom(1);
    double[][] times = new double[benches.size()][2 * LISTED_PAGES];
    for (int page = 0; page < 2 * LISTED_PAGES; page++) {
      String after = name(random.nextInt(Math.max(1, keys - 1000)));
      for (int turn = 0; turn < benches.size(); turn++) {
        int index = (page + turn) % benches.size();
        S3Bench bench = benches.get(index);
        times[index][page] = seconds(1, 1, _ -> bench.client.list(bench.bucket, after));
      }
    }
    // The first half warms up.
    return Arrays.stream(times)
        .map(all -> Arrays.stream(all).skip(LISTED_PAGES).sorted().toArray()[LISTED_PAGES / 2])
        .map(median -> 1000 * median)
        .toList();
  }

  /** Turns versioning on, and replaces the first {@code keys} objects in turn with empty ones. */
  void addOldVersions(int keys, int count) throws IOException {
    LeaseFs fs = Objects.requireNonNull(cluster);
    fs.versions().setState(bucket, Versioning.State.ENABLED);
    versioned = true;
    fill(keys);
    putEmpty(fs, 0, count, i -> i % keys);
  }

  private void fill(int keys) throws IOException {
    int first = objects;
    objects = Math.max(objects, keys);
    if (cluster == null) {
      var _ = seconds(objects - first, threads, i -> client.put(path(first + i), block, 0));
      return;
    }
    putEmpty(cluster, first, objects, i -> i);
  }

  private void putEmpty(LeaseFs fs, int first, int end, IntUnaryOperator key) {
    try (BulkWriter bulk = fs.bulkWriter()) {
      for (int from = first; from < end; from += FILL_BATCH) {
        IntStream.range(from, Math.min(end, from + FILL_BATCH))
            .map(key)
            .mapToObj(i ->
                bulk.put(
                    path(i),
                    ByteBuffer.allocate(0),
                    CreateOptions.DEFAULT,
                    versioned,
                    Optional.empty()))
            .toList()
            .forEach(LeaseFs::join);
      }
    }
  }

  void deleteBucket() throws IOException {
    if (cluster != null) {
      if (versioned) {
        deleteVersions(cluster);
      }
      cluster.delete(bucket, true, true);
      return;
    }
    var _ = seconds(objects, threads, i -> client.delete(path(i)));
    client.delete(bucket);
  }

  private void deleteVersions(LeaseFs fs) {
    // Current files go last, so that no old version takes their place.
    List<Name> names;
    do {
      names =
          fs
              .versions()
              .listOld(bucket, "", "", "", Optional.empty(), FILL_BATCH)
              .versions()
              .stream()
              .filter(version -> !version.latest())
              .map(version -> new Name(version.status().path().text(), version.id()))
              .toList();
      delete(fs, names);
    } while (!names.isEmpty());
    delete(
        fs,
        Streams.stream(fs.entries(bucket))
            .map(file -> new Name(file.path().text(), file.versionId()))
            .toList());
  }

  private static void delete(LeaseFs fs, List<Name> names) {
    Optional<LeaseFsException> failure =
        fs.versions().deleteAll(names, false, false).values().stream().findFirst();
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  private String path(int index) {
    return bucket + "/" + name(index);
  }

  private static String name(int index) {
    return "k" + (1_000_000_000 + index);
  }

  private static double seconds(int count, int parallelism, Step step) throws IOException {
    AtomicInteger next = new AtomicInteger();
    Parallel.Task<Boolean> worker =
        _ -> {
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
    try {
      var _ = Parallel.run(parallelism, parallelism, worker);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LeaseFsException(ErrorCode.TIMED_OUT, "interrupted");
    }
    return (System.nanoTime() - start) / 1e9;
  }
}
