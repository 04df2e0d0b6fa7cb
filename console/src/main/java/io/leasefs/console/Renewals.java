package io.leasefs.console;

import com.google.common.collect.TreeMultimap;
import io.leasefs.common.model.ServerId;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;

/** The most recent heartbeats that were observed, of all servers. Thread-safe. */
final class Renewals {
  static final int CAPACITY = 20_000;

  private final long toleranceMillis;
  private final TreeMultimap<ServerId, Long> byServer = TreeMultimap.create();
  private final ArrayDeque<Map.Entry<ServerId, Long>> order = new ArrayDeque<>();

  /** Observations closer than {@code toleranceMillis} count as one heartbeat. */
  Renewals(long toleranceMillis) {
    this.toleranceMillis = toleranceMillis;
  }

  synchronized void add(ServerId server, long millis) {
    NavigableSet<Long> times = byServer.get(server);
    if (!times.subSet(millis - toleranceMillis, millis + toleranceMillis).isEmpty()) {
      return;
    }
    times.add(millis);
    order.add(Map.entry(server, millis));
    if (order.size() > CAPACITY) {
      Map.Entry<ServerId, Long> oldest = order.remove();
      byServer.remove(oldest.getKey(), oldest.getValue());
    }
  }

  synchronized List<Long> since(ServerId server, long millis) {
    return List.copyOf(byServer.get(server).tailSet(millis));
  }

  /** The server's last heartbeat up to the given time. */
  synchronized Optional<Long> last(ServerId server, long millis) {
    return Optional.ofNullable(byServer.get(server).floor(millis + toleranceMillis));
  }
}
