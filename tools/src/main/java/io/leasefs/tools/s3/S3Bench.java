package io.leasefs.tools.s3;

import static io.leasefs.tools.s3.BenchBucket.UNLIMITED;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.tools.s3.BenchBucket.Call;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Prepares the objects and the requests of each measurement in one bucket. */
final class S3Bench {
  private static final int SMALL_BYTES = 4096;
  private static final int MIB = 1 << 20;
  private static final int PAGE = 1000;
  private static final int LISTED_PAGES = 200;
  private static final int FILL_BATCH = 20_000;
  private static final int FILL_CONNECTIONS = 32;

  enum Row {
    GET_4K,
    HEAD,
    HEAD_ANY,
    GET_1M,
    PUT_4K,
    PUT_1M,
    LIST_PREFIXES,
    LIST_KEYS,
    DELETE,
    COPY,
    PUT_LARGE,
    GET_LARGE;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** At most {@code count} calls, which are all sent if they use up prepared objects. */
  record Load(int maxConnections, int count, IntFunction<Call> calls) {
    static Load endless(IntFunction<Call> calls) {
      return new Load(Integer.MAX_VALUE, Integer.MAX_VALUE, calls);
    }

    boolean isEndless() {
      return count == Integer.MAX_VALUE;
    }

    Load alone() {
      return new Load(1, count, calls);
    }
  }

  final BenchBucket bucket;

  /** The cluster behind the endpoint, if known. It fills and empties the bucket much faster. */
  private final @Nullable LeaseFs cluster;

  private final Set<String> stored = new HashSet<>();
  private int keys;
  private int loads;
  private boolean versioned;

  S3Bench(BenchBucket bucket, @Nullable LeaseFs cluster) {
    this.bucket = bucket;
    this.cluster = cluster;
  }

  /** Stores what one measurement needs. It follows {@link #fill}. */
  Load prepare(Row row, long largeBytes) {
    int page = Math.min(keys, PAGE);
    String fresh = "new" + loads++ + "-";
    return switch (row) {
      case GET_4K -> reads("GET", "small", page, SMALL_BYTES);
      case HEAD -> reads("HEAD", "small", page, SMALL_BYTES);
      case HEAD_ANY -> Load.endless(_ -> bucket.call("HEAD", name(random(keys)), 0));
      case GET_1M -> reads("GET", "medium", Math.min(keys, 64), MIB);
      case GET_LARGE -> reads("GET", "large", 1, largeBytes).alone();
      case PUT_4K -> Load.endless(i -> bucket.put(fresh + i, SMALL_BYTES));
      case PUT_1M -> Load.endless(i -> bucket.put(fresh + i, MIB));
      case PUT_LARGE -> Load.endless(i -> bucket.put(fresh + i, largeBytes)).alone();
      case LIST_KEYS -> Load.endless(_ -> anyPage());
      case LIST_PREFIXES -> {
        store(page, 0, i -> "tree/" + name(i) + "/a/k");
        var query = Map.of("list-type", "2", "prefix", "tree/", "delimiter", "/");
        Call call = bucket.list(query, name(page - 1) + "/</Prefix>");
        yield Load.endless(_ -> call);
      }
      case COPY -> {
        store(page, SMALL_BYTES, i -> "small" + i);
        yield Load.endless(i -> bucket.copy("small" + i % page, fresh + i));
      }
      case DELETE -> {
        int count = Math.min(keys / page, 64);
        store(count * page, SMALL_BYTES, i -> fresh + i);
        yield new Load(
            count,
            count,
            i ->
                bucket.delete(
                    IntStream.range(i * page, (i + 1) * page)
                        .mapToObj(key -> "<Key>" + fresh + key + "</Key>")
                        .toList()));
      }
    };
  }

  /** Signs the requests beforehand, because that would be a large part of their cost. */
  private Load reads(String method, String prefix, int count, long bytes) {
    store(count, bytes, i -> prefix + i);
    long returned = method.equals("GET") ? bytes : 0;
    var calls =
        IntStream.range(0, count).mapToObj(i -> bucket.call(method, prefix + i, returned)).toList();
    return Load.endless(i -> calls.get(i % count));
  }

  private void store(int count, long bytes, IntFunction<String> names) {
    if (count > 0 && stored.add(names.apply(0))) {
      var _ =
          bucket.run(
              Math.min(count, FILL_CONNECTIONS),
              count,
              UNLIMITED,
              i -> bucket.put(names.apply(i), bytes));
    }
  }

  private Call anyPage() {
    int after = random(Math.max(1, keys - PAGE));
    String last = name(Math.min(after + PAGE, keys - 1));
    return bucket.list(Map.of("list-type", "2", "start-after", name(after)), last + "</Key>");
  }

  /** Returns the median milliseconds of a page in each bucket. They are listed in turns. */
  static List<Double> listInTurns(List<S3Bench> benches, int keys) {
    benches.forEach(bench -> bench.fill(keys));
    long[][] times = new long[benches.size()][2 * LISTED_PAGES];
    for (int page = 0; page < 2 * LISTED_PAGES; page++) {
      for (int turn = 0; turn < benches.size(); turn++) {
        int index = (page + turn) % benches.size();
        S3Bench bench = benches.get(index);
        times[index][page] = bench.bucket.run(1, 1, UNLIMITED, _ -> bench.anyPage()).nanos();
      }
    }
    // The first half warms up.
    return Arrays.stream(times)
        .map(all -> Arrays.stream(all).skip(LISTED_PAGES).sorted().toArray()[LISTED_PAGES / 2])
        .map(median -> median / 1e6)
        .toList();
  }

  void enableVersioning() {
    bucket.enableVersioning();
    versioned = true;
  }

  /** Replaces the first {@code replaced} objects in turn with empty ones. */
  void addOldVersions(int replaced, int count) {
    enableVersioning();
    fill(replaced);
    putEmpty(Objects.requireNonNull(cluster), 0, count, i -> i % replaced);
  }

  /** Adds empty objects until there are this many. */
  void fill(int total) {
    int first = keys;
    keys = Math.max(keys, total);
    if (cluster == null) {
      store(keys - first, 0, i -> name(first + i));
    } else {
      putEmpty(cluster, first, keys, i -> i);
    }
  }

  private void putEmpty(LeaseFs fs, int first, int end, IntUnaryOperator key) {
    try (BulkWriter bulk = fs.bulkWriter()) {
      for (int from = first; from < end; from += FILL_BATCH) {
        IntStream.range(from, Math.min(end, from + FILL_BATCH))
            .map(key)
            .mapToObj(i ->
                bulk.put(
                    bucket.path + "/" + name(i),
                    ByteBuffer.allocate(0),
                    CreateOptions.DEFAULT,
                    versioned,
                    Optional.empty()))
            .toList()
            .forEach(LeaseFs::join);
      }
    }
  }

  void deleteBucket() {
    if (cluster == null || versioned) {
      bucket.remove();
    } else {
      cluster.delete(bucket.path, true, true);
    }
  }

  private static int random(int bound) {
    return ThreadLocalRandom.current().nextInt(bound);
  }

  private static String name(int index) {
    return "k" + (1_000_000_000 + index);
  }
}
