package io.leasefs.tools.bench;

import io.leasefs.cli.output.Json;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Compares the metadata rates of one master and of three. Both clusters run at once and are
 * measured in turns, so that they see the same machine and an equally warm client.
 */
public final class MastersBench {
  private static final int WARM_UP_ROUNDS = 6;
  private static final int ROUNDS = 3;
  private static final int STATS_PER_CREATE = 5;
  private static final List<Integer> THREADS = List.of(8, 64);

  private final int files;
  private final BiConsumer<Map<String, Object>, String> results;
  private final AtomicLong names = new AtomicLong();

  /** Each round creates {@code files} files. Results are reported as JSON and as a line. */
  public MastersBench(int files, BiConsumer<Map<String, Object>, String> results) {
    this.files = files;
    this.results = results;
  }

  public void run() throws IOException {
    try (MiniCluster single = start(1);
        MiniCluster group = start(3);
        LeaseFs one = single.connect();
        LeaseFs three = group.connect()) {
      one.touch("/file", CreateOptions.DEFAULT, 0);
      three.touch("/file", CreateOptions.DEFAULT, 0);
      compare("stat", (long) STATS_PER_CREATE * files, one, three, client -> client.stat("/file"));
      compare(
          "create",
          files,
          one,
          three,
          client -> client.touch("/f" + names.incrementAndGet(), CreateOptions.DEFAULT, 0));
    }
  }

  private static MiniCluster start(int masters) throws IOException {
    return MiniCluster.startMasterOnly(
        MiniConfig.inNewFolder("leasefs-bench-", false, 1, List.of(), List.of())
            .withMasters(masters));
  }

  private void compare(
      String name, long count, LeaseFs one, LeaseFs three, Consumer<LeaseFs> operation) {
    int warmUp = WARM_UP_ROUNDS;
    for (int threads : THREADS) {
      List<Double> ofOne = new ArrayList<>();
      List<Double> ofThree = new ArrayList<>();
      for (int round = 0; round < warmUp + ROUNDS; round++) {
        ofOne.add(perSecond(count, threads, () -> operation.accept(one)));
        ofThree.add(perSecond(count, threads, () -> operation.accept(three)));
      }
      warmUp = 1;
      double single = warmMedian(ofOne);
      double group = warmMedian(ofThree);
      results.accept(
          Json.object(
              "workload",
              name,
              "threads",
              threads,
              "oneMasterPerSecond",
              Math.round(single),
              "threeMastersPerSecond",
              Math.round(group),
              "ratio",
              group / single),
          String.format(
              Locale.ROOT,
              "%-6s %2d threads   1 master %,7.0f/s   3 masters %,7.0f/s   %.2fx",
              name,
              threads,
              single,
              group,
              group / single));
    }
  }

  private static double warmMedian(List<Double> rates) {
    return rates.stream().skip(rates.size() - ROUNDS).sorted().toList().get(ROUNDS / 2);
  }

  private static double perSecond(long count, int threads, Runnable operation) {
    AtomicLong left = new AtomicLong(count);
    Runnable worker =
        () -> {
          while (left.getAndDecrement() > 0) {
            operation.run();
          }
        };
    long began = System.nanoTime();
    try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
      Stream.generate(() -> CompletableFuture.runAsync(worker, pool))
          .limit(threads)
          .toList()
          .forEach(LeaseFs::join);
    }
    return count * 1e9 / (System.nanoTime() - began);
  }
}
