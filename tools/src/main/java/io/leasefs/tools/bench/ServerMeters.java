package io.leasefs.tools.bench;

import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Reads metrics from the servers' admin endpoints. Not thread-safe. */
final class ServerMeters {
  private static final Duration LIMIT = Duration.ofSeconds(10);

  private final HttpClient http = HttpClient.newBuilder().connectTimeout(LIMIT).build();
  private final List<URI> pages = new ArrayList<>();

  /** Reads from the cluster's chunkservers. */
  ServerMeters(MiniCluster cluster) {
    for (ServerChild server : cluster.chunkServers()) {
      pages.add(URI.create("http://" + server.fact("admin") + "/metrics"));
    }
  }

  /** Returns the sum of a metric over all servers. */
  double sum(String meter) throws IOException, InterruptedException {
    double sum = 0;
    for (URI page : pages) {
      HttpResponse<String> answer =
          http.send(
              HttpRequest.newBuilder(page).timeout(LIMIT).build(),
              HttpResponse.BodyHandlers.ofString());
      sum += value(answer.body(), meter);
    }
    return sum;
  }

  /** Returns the sum of a metric's samples on a Prometheus page, whatever their labels. */
  static double value(String page, String meter) {
    double sum = 0;
    boolean found = false;
    for (String line : page.lines().toList()) {
      int blank = line.lastIndexOf(' ');
      if (blank > 0 && (line.startsWith(meter + "{") || line.startsWith(meter + " "))) {
        sum += Double.parseDouble(line.substring(blank + 1));
        found = true;
      }
    }
    if (!found) {
      throw new IllegalArgumentException("no meter named " + meter);
    }
    return sum;
  }
}
