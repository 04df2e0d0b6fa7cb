package io.leasefs.server.metrics;

import io.leasefs.server.events.EventLog;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Counts the removals of replicas that a server has admitted or refused. Thread-safe. */
public final class RemovalMetrics implements EventLog.RemovalListener {
  private final Map<String, Counter> admitted = new HashMap<>();
  private final Counter refused;

  /**
   * @param reasons all that this kind of server gives
   */
  public RemovalMetrics(MeterRegistry registry, List<String> reasons) {
    for (String reason : reasons) {
      admitted.put(
          reason,
          Counter.builder("leasefs.removals")
              .description("removals of replicas that were proven to be safe, by reason")
              .tag("reason", reason)
              .register(registry));
    }
    refused =
        Counter.builder("leasefs.removals.refused")
            .description("removals of replicas that were refused as unsafe")
            .register(registry);
  }

  @Override
  public void decided(String reason, boolean wasAdmitted) {
    (wasAdmitted ? Objects.requireNonNull(admitted.get(reason)) : refused).increment();
  }
}
