package io.leasefs.master.replication;

import io.leasefs.common.model.Backoff;
import io.leasefs.common.model.ChunkHandle;
import java.util.HashMap;
import java.util.Map;

/** Exponential back-off per chunk, for reconfigurations: each attempt briefly stalls writers. */
final class ChunkBackoff {
  private static final Backoff PAUSES = new Backoff(2_000_000_000L, 60_000_000_000L);

  private record Attempt(long nextNanos, int count) {}

  private final Map<ChunkHandle, Attempt> attempts = new HashMap<>();

  /** Counts an attempt if one is allowed now. */
  boolean tryAttempt(ChunkHandle chunk, long now) {
    Attempt last = attempts.get(chunk);
    if (last != null && now < last.nextNanos()) {
      return false;
    }
    int earlier = last == null ? 0 : last.count();
    attempts.put(chunk, new Attempt(now + PAUSES.pauseNanos(earlier), earlier + 1));
    return true;
  }

  void reset(ChunkHandle chunk) {
    attempts.remove(chunk);
  }
}
