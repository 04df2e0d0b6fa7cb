package io.leasefs.tools.bench;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Fetches metrics from the admin ports of a mini-cluster. Thread-safe. */
public final class MetricsClient implements AutoCloseable {
  private static final Duration BENCH_TIMEOUT = Duration.ofSeconds(10);

  private static final Pattern TRANSPORT = Pattern.compile("transport=\"(\\w+)\"");

  private final HttpClient http;
  private final String scheme;
  private final Duration timeout;

  /** For a benchmark's cluster, which has neither TLS nor faults. */
  MetricsClient() {
    this(Optional.empty(), BENCH_TIMEOUT);
  }

  public MetricsClient(Optional<Credentials> credentials, Duration timeout) {
    this.timeout = timeout;
    HttpClient.Builder builder = HttpClient.newBuilder().connectTimeout(timeout);
    if (credentials.isPresent()) {
      Tls tls = Tls.load(credentials.get());
      tls.stopReloading();
      builder.sslContext(tls.jdkContext());
    }
    this.http = builder.build();
    this.scheme = credentials.isPresent() ? "https" : "http";
  }

  /**
   * Returns LeaseFS's metrics, summed over their labels, or none if the server does not answer. The
   * key is the name, followed by {@code /TRANSPORT} if the metric has that label.
   */
  public Map<String, Long> fetch(ServerChild server) {
    try {
      URI uri = URI.create(scheme + "://" + server.fact("admin") + "/metrics");
      HttpResponse<String> response =
          http.send(
              HttpRequest.newBuilder(uri).timeout(timeout).build(),
              HttpResponse.BodyHandlers.ofString());
      return response.statusCode() == 200 ? parse(response.body()) : Map.of();
    } catch (IOException | LeaseFsException unavailable) {
      return Map.of();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Map.of();
    }
  }

  /** Returns the sum of a metric over the chunkservers, and fails unless each reports it. */
  long sum(MiniCluster cluster, String metric) throws IOException {
    long sum = 0;
    for (ServerChild server : cluster.chunkServers()) {
      Long value = fetch(server).get(metric);
      if (value == null) {
        throw new IOException(server.name() + " does not report " + metric);
      }
      sum += value;
    }
    return sum;
  }

  static Map<String, Long> parse(String page) {
    Map<String, Long> values = new HashMap<>();
    for (String line : page.lines().filter(each -> each.startsWith("leasefs_")).toList()) {
      double value = Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1));
      String name = line.substring(0, line.indexOf('{'));
      Matcher transport = TRANSPORT.matcher(line);
      values.merge(
          transport.find() ? name + "/" + transport.group(1) : name, (long) value, Long::sum);
    }
    return values;
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
