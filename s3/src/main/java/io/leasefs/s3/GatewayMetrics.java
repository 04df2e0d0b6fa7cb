package io.leasefs.s3;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts requests and bytes. The labels come from closed sets, never from a request's text. */
final class GatewayMetrics {
  private record Outcome(String operation, int status) {}

  private final MeterRegistry registry;
  private final Map<Outcome, Timer> timers = new ConcurrentHashMap<>();
  private final AtomicInteger active = new AtomicInteger();
  private final Counter received;
  private final Counter sent;

  GatewayMetrics(MeterRegistry registry) {
    this.registry = registry;
    registry.gauge("leasefs.s3.active.requests", active);
    received = registry.counter("leasefs.s3.received.bytes");
    sent = registry.counter("leasefs.s3.sent.bytes");
  }

  void started() {
    active.incrementAndGet();
  }

  void finished(String operation, int status, long nanos, long receivedBytes, long sentBytes) {
    active.decrementAndGet();
    timers
        .computeIfAbsent(
            new Outcome(operation, status),
            _ ->
                registry.timer(
                    "leasefs.s3.request",
                    "operation",
                    operation,
                    "status",
                    Integer.toString(status)))
        .record(Duration.ofNanos(nanos));
    received.increment((double) receivedBytes);
    sent.increment((double) sentBytes);
  }
}
