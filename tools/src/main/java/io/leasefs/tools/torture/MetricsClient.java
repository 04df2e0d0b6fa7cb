package io.leasefs.tools.torture;

import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.tls.Tls;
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
final class MetricsClient implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private static final Pattern TRANSPORT = Pattern.compile("transport=\"(\\w+)\"");

  private final HttpClient http;
  private final String scheme;

  MetricsClient(Optional<Credentials> credentials) {
    HttpClient.Builder builder = HttpClient.newBuilder().connectTimeout(TIMEOUT);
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
  Map<String, Long> fetch(ServerChild server) {
    try {
      URI uri = URI.create(scheme + "://" + server.fact("admin") + "/metrics");
      HttpResponse<String> response =
          http.send(
              HttpRequest.newBuilder(uri).timeout(TIMEOUT).build(),
              HttpResponse.BodyHandlers.ofString());
      return response.statusCode() == 200 ? parse(response.body()) : Map.of();
    } catch (IOException | LeaseFsException unavailable) {
      return Map.of();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Map.of();
    }
  }

  private static Map<String, Long> parse(String page) {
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
