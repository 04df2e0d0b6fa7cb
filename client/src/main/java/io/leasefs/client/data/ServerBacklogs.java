package io.leasefs.client.data;

import io.leasefs.common.model.ServerAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tells a silent server from one that is still working through a client's earlier frames. All files
 * of a client share one stream per server, so a frame can wait long before the server reads it.
 * Sending it again would only lengthen that queue. Thread-safe; has no clock.
 */
final class ServerBacklogs {
  /** A faster answer shows no backlog, and is not recorded. */
  static final long SLOW_NANOS = 100_000_000L;

  private static final long KEEP_NANOS = 60_000_000_000L;
  private static final int MAX_ANSWERS = 256;

  /** For each server, the time of an answer by the time its frame was sent. Both ascend. */
  private final Map<ServerAddress, TreeMap<Long, Long>> answers = new HashMap<>();

  void answered(ServerAddress server, long sentAt, long now) {
    if (now - sentAt >= SLOW_NANOS) {
      add(server, sentAt, now);
    }
  }

  private synchronized void add(ServerAddress server, long sentAt, long now) {
    if (!answers.containsKey(server)) {
      answers.values().removeIf(old -> now - old.lastEntry().getValue() > KEEP_NANOS);
    }
    TreeMap<Long, Long> times = answers.computeIfAbsent(server, unused -> new TreeMap<>());
    times.tailMap(sentAt).clear();
    times.put(sentAt, now);
    if (times.size() > MAX_ANSWERS) {
      times.pollFirstEntry();
    }
  }

  /** Returns when the server last answered an earlier frame, or {@code Long.MIN_VALUE}. */
  synchronized long lastAnswerAhead(ServerAddress server, long sentAt) {
    TreeMap<Long, Long> times = answers.get(server);
    Map.Entry<Long, Long> ahead = times == null ? null : times.lowerEntry(sentAt);
    return ahead == null ? Long.MIN_VALUE : ahead.getValue();
  }
}
