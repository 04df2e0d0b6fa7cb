package io.leasefs.tools.s3;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.AccessKeys;
import io.leasefs.s3.GatewayConfig;
import io.leasefs.s3.S3Gateway;
import io.leasefs.tools.s3.BenchBucket.Run;
import io.leasefs.tools.s3.S3Bench.Load;
import io.leasefs.tools.s3.S3Bench.Row;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs bench s3}. */
@Command(
    name = "s3",
    description = "Measure and compare the requests of S3 endpoints.",
    footer =
        """

        Without --endpoint, starts a gateway for the current cluster. Endpoints must accept the key
        in LEASEFS_S3_ACCESS_KEY and LEASEFS_S3_SECRET_KEY. Each gets a temporary bucket. The ratio
        is the first endpoint's speed divided by that of the line's endpoint.

        Examples:
          leasefs bench s3
          leasefs bench s3 --rows get-4k --threads 64 --duration 1m
          leasefs bench s3 --endpoint http://127.0.0.1:9000 --endpoint http://127.0.0.1:8333
          leasefs bench s3 --list-keys 10000,1000000
        """)
public final class S3BenchCommand extends BaseCommand {
  /** The lines of the master's counters, without the calls that an idle cluster makes too. */
  private static final Pattern CALLS =
      Pattern.compile(
          "(?m)^leasefs_rpc_calls_total.*method=\"(?!Heartbeat|Renew|Announce|ReportActivity|Offer|Calls).* (\\S+)$");

  @Option(
      names = "--endpoint",
      paramLabel = "URL",
      description = "An S3 endpoint. Repeat it to compare several.")
  private List<String> endpoints = new ArrayList<>();

  @Option(
      names = "--objects",
      paramLabel = "N",
      description = "Keys that the bucket has beforehand, at least 2. Default: 10000.")
  private int objects = 10_000;

  @Option(
      names = "--threads",
      paramLabel = "N",
      split = ",",
      description = "Numbers of connections, each 1 to 256. Default: 1,64.")
  private List<Integer> threads = List.of(1, 64);

  @Option(
      names = "--rows",
      paramLabel = "ROW",
      split = ",",
      description = "Any of ${COMPLETION-CANDIDATES}. Default: all.")
  private List<Row> rows = List.of(Row.values());

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      description = "Time of a measurement, up to 10m. Default: 2s.")
  private String duration = "2s";

  @Option(
      names = "--warm-up",
      paramLabel = "DURATION",
      description = "Time before a row is measured, up to 10m. Default: 3s.")
  private String warmUp = "3s";

  @Option(names = "--versioning", description = "Turn versioning on in the buckets.")
  private boolean versioning;

  @Option(names = "--keep", description = "Do not delete the buckets.")
  private boolean keep;

  @Option(
      names = "--master-metrics",
      paramLabel = "URL",
      description = "Count the first endpoint's calls at this /metrics page of its leading master.")
  private @Nullable URL masterMetrics;

  @Option(
      names = "--size",
      paramLabel = "SIZE",
      description = "Size of the large objects. Default: 256MiB.")
  private String size = "256MiB";

  @Option(
      names = "--list-keys",
      paramLabel = "N",
      split = ",",
      description = "Instead, time one listing page in buckets of these sizes.")
  private List<Integer> listKeys = new ArrayList<>();

  @Option(
      names = "--old-versions",
      paramLabel = "N",
      description =
          "Instead, time one listing page in two buckets of --objects keys, of which one has N old versions.")
  private int oldVersions;

  @Override
  protected int run() throws IOException, InterruptedException {
    if (objects < 2
        || threads.stream().anyMatch(count -> count < 1 || count > 256)
        || listKeys.stream().anyMatch(keys -> keys < 2)) {
      throw invalid("--threads must be 1 to 256, and --objects and --list-keys at least 2");
    }
    if (oldVersions < 0 || (oldVersions > 0 && !(endpoints.isEmpty() && listKeys.isEmpty()))) {
      throw invalid("--old-versions must be positive, and excludes --endpoint and --list-keys");
    }
    Plan plan = new Plan(Quantities.parseSize(size), nanos(warmUp), nanos(duration));
    if (endpoints.isEmpty()) {
      AccessKey key = AccessKey.random();
      try (S3Gateway gateway =
          S3Gateway.start(
              GatewayConfig.onLoopback(settings().clientConfig(), key, 0, /* skipTrash= */ true))) {
        measure(
            Collections.nCopies(oldVersions > 0 ? 2 : 1, gateway.endpoint()), key, plan, client());
      }
    } else {
      List<URI> uris = endpoints.stream().map(S3BenchCommand::parse).toList();
      AccessKey key =
          AccessKeys.fromEnvironment(streams().environment())
              .orElseThrow(() ->
                  invalid(
                      "--endpoint needs a key",
                      "set LEASEFS_S3_ACCESS_KEY and LEASEFS_S3_SECRET_KEY"));
      measure(uris, key, plan, null);
    }
    return ExitCode.DONE;
  }

  private record Plan(long largeBytes, long warmUpNanos, long nanos) {}

  /** A signature that is made beforehand is valid for 15 minutes. */
  private static long nanos(String text) {
    long nanos = Quantities.parseDuration(text);
    if (nanos > TimeUnit.MINUTES.toNanos(10)) {
      throw invalid("--duration and --warm-up must be at most 10m");
    }
    return nanos;
  }

  private static URI parse(String endpoint) {
    if (!endpoint.matches("https?://([a-zA-Z0-9.-]+|\\[[0-9a-fA-F:]+])(:\\d{1,5})?/?")) {
      throw invalid(
          "--endpoint: '" + endpoint + "' is not of the form http://HOST:PORT",
          "give an IP address, or a host name without underscores");
    }
    return URI.create(endpoint.replaceFirst("^(http:.*):80/?$|^(https:.*):443/?$", "$1$2"));
  }

  private void measure(List<URI> uris, AccessKey key, Plan plan, @Nullable LeaseFs cluster)
      throws IOException, InterruptedException {
    List<S3Bench> benches =
        uris.stream().map(uri -> new S3Bench(new BenchBucket(uri, key), cluster)).toList();
    if (versioning) {
      benches.forEach(S3Bench::enableVersioning);
    }
    if (oldVersions > 0) {
      benches.getLast().addOldVersions(objects, oldVersions);
      List<Double> millis = S3Bench.listInTurns(benches, objects);
      report(uris.getFirst(), "list page, no versions", millis.getFirst(), "ms");
      report(uris.getFirst(), "list page, " + oldVersions + " old", millis.getLast(), "ms");
      report(uris.getFirst(), "ratio", 100 * millis.getLast() / millis.getFirst(), "%");
    } else if (listKeys.isEmpty()) {
      benches.forEach(bench -> bench.fill(objects));
      note(
          "row           connections endpoint                 requests/s   ratio master calls  own CPU: us/request cores");
      for (Row row : rows) {
        compare(benches, row, plan);
      }
    }
    for (int keys : new TreeSet<>(listKeys)) {
      List<Double> millis = S3Bench.listInTurns(benches, keys);
      for (int i = 0; i < uris.size(); i++) {
        report(uris.get(i), "list page, " + keys + " keys", millis.get(i), "ms");
      }
    }
    if (!keep) {
      benches.forEach(S3Bench::deleteBucket);
    }
  }

  /** The endpoints take turns, so that a change in the machine's speed affects all of them. */
  private void compare(List<S3Bench> benches, Row row, Plan plan)
      throws IOException, InterruptedException {
    int most = 1;
    for (S3Bench bench : benches) {
      Load load = bench.prepare(row, plan.largeBytes());
      most = Math.min(Collections.max(threads), load.maxConnections());
      var _ =
          bench.bucket.run(
              most,
              load.count(),
              load.isEndless() ? plan.warmUpNanos() : BenchBucket.UNLIMITED,
              load.calls());
    }
    int limit = most;
    for (int connections :
        threads.stream().map(count -> Math.min(count, limit)).distinct().toList()) {
      double firstRate = 0;
      for (S3Bench bench : benches) {
        Load load = bench.prepare(row, plan.largeBytes());
        // What one local system has left unwritten must not delay the fsyncs of the next.
        var _ = new ProcessBuilder("sync").start().waitFor();
        boolean first = bench.equals(benches.getFirst());
        double before = masterCalls();
        Run run =
            bench.bucket.run(
                connections,
                load.count(),
                load.isEndless() ? plan.nanos() : BenchBucket.UNLIMITED,
                load.calls());
        Double calls =
            first && masterMetrics != null ? (masterCalls() - before) / run.requests() : null;
        double rate = 1e9 * run.requests() / run.nanos();
        firstRate = first ? rate : firstRate;
        double micros = run.cpu().toNanos() / 1e3 / run.requests();
        out()
            .event(
                Json.object(
                    "endpoint",
                    bench.bucket.endpoint.toString(),
                    "test",
                    row.toString(),
                    "connections",
                    connections,
                    "value",
                    rate,
                    "unit",
                    "requests/s",
                    "ratio",
                    firstRate / rate,
                    "masterCalls",
                    calls,
                    "ownCpuMicros",
                    micros),
                String.format(
                    Locale.ROOT,
                    "%-13s %11d %-24s %10.1f %7.2f %12s %20.0f %5.2f",
                    row,
                    connections,
                    bench.bucket.endpoint,
                    rate,
                    firstRate / rate,
                    calls == null ? "-" : String.format(Locale.ROOT, "%.2f", calls),
                    micros,
                    micros * rate / 1e6));
      }
    }
  }

  private double masterCalls() throws IOException {
    if (masterMetrics == null) {
      return 0;
    }
    try (InputStream page = masterMetrics.openConnection(Proxy.NO_PROXY).getInputStream()) {
      return CALLS
          .matcher(new String(page.readAllBytes(), StandardCharsets.UTF_8))
          .results()
          .map(line -> Double.parseDouble(line.group(1)))
          .reduce(Double::sum)
          .orElseThrow(() -> invalid(masterMetrics + ": has no calls of a master"));
    }
  }

  private void report(URI endpoint, String test, double value, String unit) {
    out()
        .event(
            Json.object(
                "endpoint", endpoint.toString(), "test", test, "value", value, "unit", unit),
            String.format(Locale.ROOT, "%-28s %-26s %10.1f %s", endpoint, test, value, unit));
  }
}
