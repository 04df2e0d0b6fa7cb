package io.leasefs.simulator.rules;

import io.leasefs.client.meta.LocationCache;
import io.leasefs.common.model.FileId;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks that a cached layout's age counts from when it was requested (protocol section 7). This
 * needs its own check, because counting from the response is wrong only by the response's latency.
 */
public final class LayoutRules {
  private final EventLoop loop;

  /** When each client last sent a request for a layout, on its own clock. */
  private final Map<Host, Long> asked = new HashMap<>();

  LayoutRules(EventLoop loop) {
    this.loop = loop;
  }

  /** Called when a client sends a layout request. */
  public void asks(Host client) {
    // Reading the clock can pause this task while later requests are recorded.
    asked.merge(client, client.nanos(), Math::max);
  }

  /** Checks the cache entry through which a client has read a file. */
  public void hasRead(Host client, FileId file, LocationCache cache) {
    long late = cache.find(file, 0, Long.MIN_VALUE).askedAt() - asked.getOrDefault(client, 0L);
    if (late > 0) {
      loop.violated(
          "I8",
          client + " dates the layout of " + file + " " + late + " ns after it last asked for one");
    }
  }
}
