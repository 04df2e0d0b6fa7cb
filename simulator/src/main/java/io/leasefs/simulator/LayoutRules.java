package io.leasefs.simulator;

import io.leasefs.client.meta.LocationCache;
import io.leasefs.common.model.FileId;
import java.util.HashMap;
import java.util.Map;

/**
 * The rule of protocol section 7 for cached layouts: their age counts from when they were asked
 * for. One that counts as younger is wrong only for as long as its answer was on its way.
 */
final class LayoutRules {
  private final EventLoop loop;

  /** When each client last sent a request for a layout, on its own clock. */
  private final Map<Host, Long> asked = new HashMap<>();

  LayoutRules(EventLoop loop) {
    this.loop = loop;
  }

  /** A request for a file's layout leaves a client. */
  void asks(Host client) {
    // Reading the clock can pause this task while later requests are recorded.
    asked.merge(client, client.nanos(), Math::max);
  }

  /** A client has read this file by its cache. */
  void hasRead(Host client, FileId file, LocationCache cache) {
    long late = cache.find(file, 0, Long.MIN_VALUE).askedAt() - asked.getOrDefault(client, 0L);
    if (late > 0) {
      loop.violated(
          "I8",
          client + " dates the layout of " + file + " " + late + " ns after it last asked for one");
    }
  }
}
