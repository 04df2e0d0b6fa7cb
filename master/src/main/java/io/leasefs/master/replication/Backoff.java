package io.leasefs.master.replication;

import io.leasefs.common.model.ChunkHandle;
import java.util.HashMap;
import java.util.Map;

/** Exponential back-off per chunk, for reconfigurations: each attempt briefly stalls writers. */
final class Backoff {
  private static final long FIRST_NANOS = 2_000_000_000L;
  private static final long MAX_NANOS = 60_000_000_000L;

  private record Attempt(long nextNanos, long pauseNanos) {}

  private final Map<ChunkHandle, Attempt> attempts = new HashMap<>();

  /** Counts an attempt if one is allowed now. */
  boolean tryAttempt(ChunkHandle chunk, long now) {
    Attempt last = attempts.get(chunk);
    if (last != null && now < last.nextNanos()) {
      return false;
    }
    long pause = last == null ? FIRST_NANOS : Math.min(MAX_NANOS, 2 * last.pauseNanos());
    attempts.put(chunk, new Attempt(now + pause, pause));
    return true;
  }

  void reset(ChunkHandle chunk) {
    attempts.remove(chunk);
  }
}
