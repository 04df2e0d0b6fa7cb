package io.leasefs.tools.bench;

import io.leasefs.cli.output.Json;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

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
  private final Results results;
  private final AtomicLong names = new AtomicLong();

  /** Each round creates {@code files} files. Results are reported as JSON and as a line. */
  public MastersBench(int files, Results results) {
    this.files = files;
    this.results = results;
  }

  public void run() throws IOException, InterruptedException {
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
      String name, long count, LeaseFs one, LeaseFs three, Consumer<LeaseFs> operation)
      throws IOException, InterruptedException {
    int warmUp = WARM_UP_ROUNDS;
    for (int threads : THREADS) {
      int each = Math.toIntExact(Math.ceilDiv(count, threads));
      Turns turns =
          Turns.measure(
                  warmUp,
                  ROUNDS,
                  round(name, threads, each, _ -> operation.accept(one)),
                  round(name, threads, each, _ -> operation.accept(three)))
              .getFirst();
      warmUp = 1;
      double single = turns.firstMedian().perSecond();
      double group = turns.secondMedian().perSecond();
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

  private static Turns.Round round(String name, int threads, int each, Meter.Step step) {
    return () ->
        List.of(Meter.LOCAL.measure(name, threads, each, 0, 1, (_, loop) -> loop.repeat(step)));
  }
}
