package io.leasefs.tools.torture.run;

import io.leasefs.common.model.ClusterEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Clock faults that last for a whole run. Servers' clocks run fast or slow within the drift bound
 * (rho) of the lease terms, half of them at the bound. Their wall clocks are off by up to a day,
 * which must have no effect. Immutable.
 *
 * @param driftPpm the drift by server; empty if all clocks are correct
 */
record WrongClocks(Map<String, Long> driftPpm, Map<String, Long> wallSeconds) {
  private static final long MILLION = 1_000_000;
  private static final int DAY_SECONDS = 86_400;

  /** The part of the bound that is reserved for the drift of the machine's real clock. */
  private static final long SPARE_PPM = 500;

  /** The event fields that hold durations measured by the server's own clock. */
  private static final List<String> MEASURED = List.of("leftNanos", "agoNanos");

  WrongClocks {
    driftPpm = Map.copyOf(driftPpm);
    wallSeconds = Map.copyOf(wallSeconds);
  }

  static WrongClocks none() {
    return new WrongClocks(Map.of(), Map.of());
  }

  /** Draws random clock faults for the masters and chunkservers. */
  static WrongClocks draw(Random random, long boundPpm, int masters, int chunkServers) {
    Map<String, Long> drifts = new LinkedHashMap<>();
    Map<String, Long> walls = new LinkedHashMap<>();
    long maxDrift = Math.max(0, boundPpm - SPARE_PPM);
    List<String> servers = new ArrayList<>(List.of("master"));
    for (int i = 2; i <= masters; i++) {
      servers.add("master" + i);
    }
    for (int i = 1; i <= chunkServers; i++) {
      servers.add("cs" + i);
    }
    for (String server : servers) {
      long drift = random.nextBoolean() ? maxDrift : random.nextLong(maxDrift + 1);
      drifts.put(server, random.nextBoolean() ? drift : -drift);
      walls.put(server, (long) random.nextInt(2 * DAY_SECONDS) - DAY_SECONDS);
    }
    return new WrongClocks(drifts, walls);
  }

  /** Returns each server's start-up flags. */
  Map<String, List<String>> flags() {
    Map<String, List<String>> flags = new HashMap<>();
    driftPpm.forEach((server, drift) ->
        flags.put(
            server,
            List.of(
                "--fault-drift=" + drift, "--fault-wall=" + wallSeconds.getOrDefault(server, 0L))));
    return flags;
  }

  /**
   * Converts events to true time. Their timestamps come from the machine's clock, but their
   * durations from the server's drifting one.
   */
  List<ClusterEvent> trueTimes(List<ClusterEvent> events) {
    return driftPpm.isEmpty() ? events : events.stream().map(this::trueTime).toList();
  }

  private ClusterEvent trueTime(ClusterEvent event) {
    long drift = driftPpm.getOrDefault(event.recorder().name(), 0L);
    if (drift == 0 || MEASURED.stream().noneMatch(event.fields()::containsKey)) {
      return event;
    }
    Map<String, String> fields = new LinkedHashMap<>(event.fields());
    for (String name : MEASURED) {
      fields.computeIfPresent(name, (n, text) -> Long.toString(trueNanos(text, drift)));
    }
    return new ClusterEvent(
        event.number(),
        event.recorder(),
        event.wallMillis(),
        event.monotonicNanos(),
        event.kind(),
        event.subject(),
        event.chunk(),
        event.version(),
        fields);
  }

  private static long trueNanos(String measured, long drift) {
    return (long) Math.ceil(Long.parseLong(measured) / (1 + drift / (double) MILLION));
  }

  @Override
  public String toString() {
    return String.join(
        ", ",
        Stream.concat(
                Stream.of("master"),
                driftPpm.keySet().stream().filter(s -> !s.equals("master")).sorted())
            .filter(driftPpm::containsKey)
            .map(server -> server + " " + driftPpm.get(server) + " ppm")
            .toList());
  }
}
