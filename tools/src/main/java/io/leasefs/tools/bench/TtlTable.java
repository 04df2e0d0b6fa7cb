package io.leasefs.tools.bench;

import io.leasefs.cli.output.Json;
import io.leasefs.common.config.DurationText;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.demo.Demo;
import io.leasefs.tools.demo.DemoStage;
import io.leasefs.tools.demo.Verdict;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Measures the trade-off of a lease TTL: the renewal traffic of an idle cluster against the write
 * outage in a failover. Each measurement starts its own cluster. Not thread-safe.
 */
public final class TtlTable {
  private static final int NODES = 4;
  private static final long LEAST_WINDOW_NANOS = 10_000_000_000L;

  private final Consumer<String> progress;

  /** {@code progress} receives human-readable status lines. */
  public TtlTable(Consumer<String> progress) {
    this.progress = progress;
  }

  /** Returns the header lines of the Markdown table. */
  public static List<String> heading() {
    return List.of(
        "| T | renewals per server and second | bytes per server and second"
            + " | gap of the same chunk | gap of appends |",
        "|---|---|---|---|---|");
  }

  /**
   * The measurements for one TTL.
   *
   * @param ttlNanos the lease TTL
   * @param renewalsPerSecond answered heartbeats, per chunkserver
   * @param bytesPerSecond heartbeat traffic in both directions with gRPC's framing, per chunkserver
   * @param failover the result of the failover demo, including its write outages
   */
  public record Row(
      long ttlNanos, double renewalsPerSecond, double bytesPerSecond, Verdict failover) {
    public String markdown() {
      return String.format(
          Locale.ROOT,
          "| %s | %.2f | %.0f | %.2f s | %.2f s |%s",
          DurationText.approximate(ttlNanos),
          renewalsPerSecond,
          bytesPerSecond,
          failover.gapMillis() / 1000.0,
          failover.appendGapMillis() / 1000.0,
          failover.passed() ? "" : " FAILED " + failover.failures().all());
    }

    public Map<String, Object> json() {
      return Json.object(
          "ttlMillis", TimeUnit.NANOSECONDS.toMillis(ttlNanos),
          "renewalsPerSecond", renewalsPerSecond,
          "bytesPerSecond", bytesPerSecond,
          "gapMillis", failover.gapMillis(),
          "appendGapMillis", failover.appendGapMillis(),
          "passed", failover.passed());
    }
  }

  /** Measures one TTL, which takes about that TTL plus half a minute. */
  public Row row(long ttlNanos) throws IOException, InterruptedException {
    double[] load = renewals(ttlNanos);
    Verdict verdict;
    try (DemoStage stage =
        new DemoStage(DemoStage.config(ttlNanos, false, DemoStage.NODES), ttlNanos, progress)) {
      verdict = Verdict.of(Demo.onOwn(Demo.Kind.FAILOVER, stage, null));
    }
    return new Row(ttlNanos, load[0], load[1], verdict);
  }

  private double[] renewals(long ttlNanos) throws IOException, InterruptedException {
    long window = Math.max(LEAST_WINDOW_NANOS, ttlNanos);
    try (MiniCluster cluster =
            MiniCluster.start(
                MiniConfig.inNewFolder(
                    "leasefs-bench-", false, NODES, MiniConfig.leaseTtl(ttlNanos), List.of()));
        MetricsClient meters = new MetricsClient()) {
      progress.accept("counting renewals for " + DurationText.approximate(window));
      double renewals = -meters.sum(cluster, "leasefs_heartbeats_answered_total");
      double bytes = -meters.sum(cluster, "leasefs_heartbeat_bytes_total");
      long begun = System.nanoTime();
      TimeUnit.NANOSECONDS.sleep(window);
      renewals += meters.sum(cluster, "leasefs_heartbeats_answered_total");
      bytes += meters.sum(cluster, "leasefs_heartbeat_bytes_total");
      double seconds = (System.nanoTime() - begun) / 1e9;
      return new double[] {renewals / NODES / seconds, bytes / NODES / seconds};
    }
  }
}
