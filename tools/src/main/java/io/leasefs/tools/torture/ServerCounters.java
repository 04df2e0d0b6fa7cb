package io.leasefs.tools.torture;

import io.leasefs.testkit.ServerChild;
import io.leasefs.tools.bench.MetricsClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts work that only the chunkservers can see, from their metrics. A killed server's work since
 * the last poll is not counted. Not thread-safe.
 */
final class ServerCounters {
  private record Counter(String operation, String metric) {}

  private record Series(String server, Counter counter) {}

  private final List<Counter> counters = new ArrayList<>();

  private final List<ServerChild> servers;
  private final MetricsClient metrics;
  private final Tally tally;
  private final Map<Series, Long> lastValues = new HashMap<>();

  ServerCounters(
      List<ServerChild> servers, boolean directPort, MetricsClient metrics, Tally tally) {
    this.servers = servers;
    this.metrics = metrics;
    this.tally = tally;
    counters.add(new Counter("direct-write-bytes", "leasefs_direct_write_bytes_total"));
    counters.add(new Counter("pack-compaction", "leasefs_pack_compactions_total"));
    counters.add(new Counter("forwarded-chunk", "leasefs_forwarded_chunks_total"));
    if (directPort) {
      counters.add(new Counter("direct-read-bytes", "leasefs_direct_read_bytes_total"));
      counters.add(new Counter("data-protocol-bytes", "leasefs_write_received_bytes_total/direct"));
    } else {
      counters.add(new Counter("grpc-write-bytes", "leasefs_write_received_bytes_total/grpc"));
    }
    counters.forEach(counter -> tally.add(counter.operation(), 0));
  }

  /** Adds the increases since the last poll to the tally. */
  void poll() {
    for (ServerChild server : servers) {
      Map<String, Long> values = metrics.fetch(server);
      for (Counter counter : counters) {
        Long value = values.get(counter.metric());
        if (value != null) {
          Long last = lastValues.put(new Series(server.name(), counter), value);
          // A counter starts from zero when its server restarts.
          tally.add(counter.operation(), last == null || value < last ? value : value - last);
        }
      }
    }
  }
}
