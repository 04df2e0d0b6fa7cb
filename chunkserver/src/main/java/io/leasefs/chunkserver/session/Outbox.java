package io.leasefs.chunkserver.session;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Updates that the master has not acknowledged, with only the newest item per subject. A heartbeat
 * carries at most {@link #BATCH} items. An item that has been sent is repeated in every heartbeat
 * until one of those is answered, so lost messages need no other handling.
 */
final class Outbox<K> {
  static final int BATCH = 1000;

  private record Sent(HeartbeatUpdate update, long firstSequence) {}

  private final LinkedHashMap<K, HeartbeatUpdate> queued = new LinkedHashMap<>();
  private final Map<K, Sent> sent = new LinkedHashMap<>();
  private boolean urgent;

  void add(K subject, HeartbeatUpdate update) {
    sent.remove(subject);
    queued.put(subject, update);
    urgent |= !(update instanceof HeartbeatUpdate.Created);
  }

  int size() {
    return queued.size() + sent.size();
  }

  /** Whether a heartbeat should be sent before the interval is over. */
  boolean isDue() {
    return sent.size() < BATCH && queued.size() >= (urgent ? 1 : BATCH);
  }

  /** The items for the heartbeat with this sequence number. */
  List<HeartbeatUpdate> take(long sequence) {
    while (sent.size() < BATCH && !queued.isEmpty()) {
      Map.Entry<K, HeartbeatUpdate> next = queued.pollFirstEntry();
      sent.put(next.getKey(), new Sent(next.getValue(), sequence));
    }
    urgent = urgent && !queued.isEmpty();
    return sent.values().stream().map(Sent::update).toList();
  }

  void answered(long sequence) {
    sent.values().removeIf(item -> item.firstSequence <= sequence);
  }

  void removeIf(Predicate<K> subjects) {
    queued.keySet().removeIf(subjects);
    sent.keySet().removeIf(subjects);
  }
}
