package io.leasefs.tools.bench;

import io.leasefs.cli.output.Json;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * Streams through a plaintext and a secure cluster in turn, so that a change in the machine's speed
 * affects both. Reports the median round.
 */
public final class TlsBench {
  private static final int NODES = 3;
  private static final int WARM_UP_ROUNDS = 2;
  private static final int ROUNDS = 5;

  private TlsBench() {}

  public static void run(int mebibytes, int replication, Results report)
      throws IOException, InterruptedException {
    try (MiniCluster plainCluster = start(false);
        MiniCluster secureCluster = start(true);
        LeaseFs plainClient = plainCluster.connect();
        LeaseFs secureClient = secureCluster.connect()) {
      Target plainTarget = new ClientTarget(plainClient, plainCluster::connect, replication);
      Target secureTarget = new ClientTarget(secureClient, secureCluster::connect, replication);
      Bench plain = new Bench(plainTarget, Meter.LOCAL, mebibytes, 1, 1);
      Bench secure = new Bench(secureTarget, Meter.LOCAL, mebibytes, 1, 1);
      for (String workload : List.of("w1", "r1")) {
        for (Turns turns :
            Turns.measure(
                WARM_UP_ROUNDS, ROUNDS, () -> plain.run(workload), () -> secure.run(workload))) {
          compare(workload, turns.firstMedian(), turns.secondMedian(), report);
        }
      }
    }
  }

  private static MiniCluster start(boolean secure) throws IOException {
    return MiniCluster.start(
        MiniConfig.inNewFolder("leasefs-bench-", false, NODES, List.of(), List.of())
            .withSecure(secure));
  }

  private static void compare(
      String workload, BenchResult plain, BenchResult secure, Results report) {
    double ratio = secure.mebibytesPerSecond() / plain.mebibytesPerSecond();
    report.accept(
        Json.object(
            "workload", "tls",
            "what", plain.what(),
            "provider", Tls.provider(),
            "ratio", ratio,
            "plaintext", plain.json(workload),
            "secure", secure.json(workload)),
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
