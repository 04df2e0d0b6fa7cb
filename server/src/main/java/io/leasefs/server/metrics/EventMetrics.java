package io.leasefs.server.metrics;

import io.leasefs.common.lease.LeaseHistory;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.server.events.EventLog;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.LongStream;

/** Counts a master's events and measures the failovers among them. Use from one thread. */
public final class EventMetrics {
  private static final Duration[] BUCKETS =
      LongStream.of(100, 250, 500, 1000, 2500, 5000, 10_000, 15_000, 30_000, 60_000, 120_000)
          .mapToObj(Duration::ofMillis)
          .toArray(Duration[]::new);
  private static final List<EventKind> COUNTED =
      List.of(
          EventKind.LEASE_GRANTED,
          EventKind.LEASE_RELEASED,
          EventKind.LEASE_REVOKED,
          EventKind.LEASE_EXPIRED,
          EventKind.SERVER_REGISTERED,
          EventKind.SERVER_SILENT,
          EventKind.REPLICA_ADDED,
          EventKind.REPLICA_REMOVED,
          EventKind.REPLICA_DAMAGED);

  private final EventLog events;
  private final LeaseHistory history = new LeaseHistory();
  private final Map<EventKind, Counter> counters = new EnumMap<>(EventKind.class);
  private final Timer failovers;
  private long lastNumber;

  /** Events that are already in the log, from before a restart, are not counted. */
  public EventMetrics(MeterRegistry registry, EventLog events) {
    this.events = events;
    this.failovers =
        Timer.builder("leasefs.failover")
            .description("time that a chunk could not be written after its primary failed")
            .serviceLevelObjectives(BUCKETS)
            .register(registry);
    for (EventKind kind : COUNTED) {
      counters.put(
          kind,
          Counter.builder("leasefs.events")
              .description("events by kind")
              .tag("kind", kind.name().toLowerCase(Locale.ROOT))
              .register(registry));
    }
    unread().forEach(history::add);
  }

  /** Processes the events recorded since the last call. */
  public void update() {
    for (ClusterEvent event : unread()) {
      Counter counter = counters.get(event.kind());
      if (counter != null) {
        counter.increment();
      }
      history
          .add(event)
          .filter(outage -> outage.before().lostMillis().isPresent())
          .ifPresent(outage -> failovers.record(Duration.ofMillis(outage.millis())));
    }
  }

  private List<ClusterEvent> unread() {
    List<ClusterEvent> unread = events.after(lastNumber, Integer.MAX_VALUE);
    if (!unread.isEmpty()) {
      lastNumber = unread.getLast().number();
    }
    return unread;
  }
}
