package io.leasefs.tools.bench;

import io.leasefs.cli.output.Json;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Streams through a plaintext and a secure cluster in turn, so that a change in the machine's speed
 * affects both. Reports the median round.
 */
public final class TlsBench {
  private static final int NODES = 3;
  private static final int WARM_UP_ROUNDS = 2;
  private static final int ROUNDS = 5;

  private TlsBench() {}

  public static void run(
      int mebibytes, int replication, BiConsumer<Map<String, Object>, String> report)
      throws IOException, InterruptedException {
    try (MiniCluster plainCluster = start(false);
        MiniCluster secureCluster = start(true);
        LeaseFs plainClient = plainCluster.connect();
        LeaseFs secureClient = secureCluster.connect()) {
      Bench plain =
          new Bench(plainClient, plainCluster::connect, mebibytes, 1, 1, replication, () -> -1);
      Bench secure =
          new Bench(secureClient, secureCluster::connect, mebibytes, 1, 1, replication, () -> -1);
      for (String workload : List.of("w1", "r1")) {
        List<BenchResult> without = new ArrayList<>();
        List<BenchResult> with = new ArrayList<>();
        for (int round = 0; round < WARM_UP_ROUNDS + ROUNDS; round++) {
          plain.run(workload, without::add);
          secure.run(workload, with::add);
        }
        compare(workload, median(without), median(with), report);
      }
    }
  }

  private static MiniCluster start(boolean secure) throws IOException {
    return MiniCluster.start(
        MiniConfig.inNewFolder("leasefs-bench-", false, NODES, List.of(), List.of())
            .withSecure(secure));
  }

  private static BenchResult median(List<BenchResult> rounds) {
    return rounds.stream()
        .skip(WARM_UP_ROUNDS)
        .sorted(Comparator.comparingLong(BenchResult::nanos))
        .toList()
        .get(ROUNDS / 2);
  }

  private static void compare(
      String workload,
      BenchResult plain,
      BenchResult secure,
      BiConsumer<Map<String, Object>, String> report) {
    double ratio = secure.mebibytesPerSecond() / plain.mebibytesPerSecond();
    report.accept(
        Json.object(
            "workload",
            "tls",
            "what",
            plain.what(),
            "provider",
            Tls.provider(),
            "ratio",
            ratio,
            "plaintext",
            plain.json(workload),
            "secure",
            secure.json(workload)),
        String.format(
            Locale.ROOT,
            "%-5s  plaintext %5.0f MiB/s  TLS (%s) %5.0f MiB/s  ratio %.2f",
            plain.what(),
            plain.mebibytesPerSecond(),
            Tls.provider(),
            secure.mebibytesPerSecond(),
            ratio));
  }
}
