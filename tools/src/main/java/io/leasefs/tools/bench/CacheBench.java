package io.leasefs.tools.bench;

import io.leasefs.cli.output.Json;
import io.leasefs.client.CacheOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Compares {@code stat} and {@code open} with and without cache leases, on one thread. */
public final class CacheBench {
  private static final int FILES = 100;

  /**
   * Cached calls are repeated this many times as often, so that they take long enough to measure.
   */
  private static final int CACHED_FACTOR = 200;

  private CacheBench() {}

  /** Works in a new directory, which it removes. Reports each result as JSON and as text. */
  public static void run(LeaseFsConfig config, int operations, Results results) {
    String directory = "/bench-" + UUID.randomUUID();
    List<String> paths = IntStream.range(0, FILES).mapToObj(i -> directory + "/" + i).toList();
    try (LeaseFs plain = LeaseFs.connect(config);
        LeaseFs caching = LeaseFs.connect(config.withCache(CacheOptions.named("bench")))) {
      plain.mkdir(directory);
      try {
        for (String path : paths) {
          try (FileWriter writer = plain.create(path)) {
            writer.write(ByteBuffer.allocate(4096));
          }
        }
        for (String what : List.of("stat", "open")) {
          BiConsumer<LeaseFs, String> call =
              what.equals("stat") ? LeaseFs::stat : (client, path) -> client.open(path).close();
          double uncached = perSecond(paths, operations, path -> call.accept(plain, path));
          double cached =
              perSecond(
                  paths, (long) operations * CACHED_FACTOR, path -> call.accept(caching, path));
          results.accept(
              Json.object(
                  "workload", "cache",
                  "what", what,
                  "uncachedPerSecond", uncached,
                  "perSecond", cached,
                  "speedup", cached / uncached),
              String.format(
                  Locale.ROOT,
                  "cache  %s  uncached %,.0f/s  cached %,.0f/s  %.0fx",
                  what,
                  uncached,
                  cached,
                  cached / uncached));
        }
      } finally {
        plain.delete(directory, true, true);
      }
    }
  }

  /** Runs the calls twice; the first round is the warm-up. */
  private static double perSecond(List<String> paths, long calls, Consumer<String> call) {
    long started = 0;
    for (int round = 0; round < 2; round++) {
      started = System.nanoTime();
      for (long i = 0; i < calls; i++) {
        call.accept(paths.get((int) (i % paths.size())));
      }
    }
    return calls * 1e9 / (System.nanoTime() - started);
  }
}
