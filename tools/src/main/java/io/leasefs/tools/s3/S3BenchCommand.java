package io.leasefs.tools.s3;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.AccessKeys;
import io.leasefs.s3.GatewayConfig;
import io.leasefs.s3.S3Gateway;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs bench s3}. */
@Command(
    name = "s3",
    description = "Measure PUT, GET and listing on S3 endpoints.",
    footer =
        """

        Without --endpoint, starts a gateway for the current cluster. Endpoints must accept the key
        in LEASEFS_S3_ACCESS_KEY and LEASEFS_S3_SECRET_KEY. Each gets a temporary bucket.

        Examples:
          leasefs bench s3
          leasefs bench s3 --endpoint http://127.0.0.1:9000 --endpoint http://127.0.0.1:8333
          leasefs bench s3 --list-keys 10000,1000000
        """)
public final class S3BenchCommand extends BaseCommand {
  @Option(
      names = "--endpoint",
      paramLabel = "URL",
      description = "An S3 endpoint. Repeat it to compare several.")
  private List<String> endpoints = new ArrayList<>();

  @Option(
      names = "--objects",
      paramLabel = "N",
      description = "Objects of 4 KiB to measure, after as many to warm up. Default: 10000.")
  private int objects = 10_000;

  @Option(
      names = "--threads",
      paramLabel = "N",
      description = "Concurrent requests for small objects, 1 to 256. Default: 16.")
  private int threads = 16;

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
  protected int run() throws IOException {
    if (objects < 1
        || threads < 1
        || threads > 256
        || listKeys.stream().anyMatch(keys -> keys < 2)) {
      throw invalid("--objects must be at least 1, --threads 1 to 256 and --list-keys at least 2");
    }
    if (oldVersions < 0 || (oldVersions > 0 && !(endpoints.isEmpty() && listKeys.isEmpty()))) {
      throw invalid("--old-versions must be positive, and excludes --endpoint and --list-keys");
    }
    long largeBytes = Quantities.parseSize(size);
    // By default the JDK keeps only five idle connections to a server.
    System.setProperty("http.maxConnections", Integer.toString(threads));
    if (endpoints.isEmpty()) {
      AccessKey key = AccessKey.random();
      try (S3Gateway gateway =
          S3Gateway.start(
              GatewayConfig.onLoopback(settings().clientConfig(), key, 0, /* skipTrash= */ true))) {
        measure(gateway.endpoint(), key, largeBytes, client());
      }
    }
    for (URI endpoint : endpoints.stream().map(S3BenchCommand::parse).toList()) {
      measure(
          endpoint,
          AccessKeys.fromEnvironment(streams().environment())
              .orElseThrow(() ->
                  invalid(
                      "--endpoint needs a key",
                      "set LEASEFS_S3_ACCESS_KEY and LEASEFS_S3_SECRET_KEY")),
          largeBytes,
          null);
    }
    return ExitCode.DONE;
  }

  private static URI parse(String endpoint) {
    if (!endpoint.matches("https?://([a-zA-Z0-9.-]+|\\[[0-9a-fA-F:]+])(:\\d{1,5})?/?")) {
      throw invalid(
          "--endpoint: '" + endpoint + "' is not of the form http://HOST:PORT",
          "give an IP address, or a host name without underscores");
    }
    return URI.create(endpoint.replaceFirst("^(http:.*):80/?$|^(https:.*):443/?$", "$1$2"));
  }

  private void measure(URI endpoint, AccessKey key, long largeBytes, @Nullable LeaseFs cluster) {
    try {
      S3Bench bench = new S3Bench(new BenchClient(endpoint, key), threads, cluster);
      if (oldVersions > 0) {
        compareListings(
            endpoint, bench, new S3Bench(new BenchClient(endpoint, key), threads, cluster));
      } else if (listKeys.isEmpty()) {
        report(endpoint, "4 KiB", bench.small(objects), 1, "objects/s");
        report(
            endpoint,
            Quantities.human(largeBytes),
            bench.large(largeBytes),
            largeBytes / (double) (1 << 20),
            "MiB/s");
      }
      for (int keys : new TreeSet<>(listKeys)) {
        report(endpoint, "list page, " + keys + " keys", bench.listing(keys), "ms");
      }
      bench.deleteBucket();
    } catch (IOException e) {
      throw new LeaseFsException(
          ErrorCode.UNREACHABLE,
          endpoint + ": " + e.getMessage(),
          "check that the endpoint is running",
          e);
    }
  }

  private void compareListings(URI endpoint, S3Bench plain, S3Bench versioned) throws IOException {
    versioned.addOldVersions(objects, oldVersions);
    List<Double> millis = S3Bench.listInTurns(List.of(plain, versioned), objects);
    report(endpoint, "list page, no versions", millis.getFirst(), "ms");
    report(endpoint, "list page, " + oldVersions + " old", millis.getLast(), "ms");
    report(endpoint, "ratio", 100 * millis.getLast() / millis.getFirst(), "%");
    versioned.deleteBucket();
  }

  private void report(
      URI endpoint, String objectSize, S3Bench.Rates rates, double scale, String unit) {
    report(endpoint, "PUT " + objectSize, rates.put() * scale, unit);
    report(endpoint, "GET " + objectSize, rates.get() * scale, unit);
  }

  private void report(URI endpoint, String test, double value, String unit) {
    out()
        .event(
            Json.object(
                "endpoint", endpoint.toString(), "test", test, "value", value, "unit", unit),
            String.format(Locale.ROOT, "%-28s %-26s %10.1f %s", endpoint, test, value, unit));
  }
}
