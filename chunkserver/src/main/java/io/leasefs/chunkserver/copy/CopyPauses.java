package io.leasefs.chunkserver.copy;

import io.leasefs.common.model.Backoff;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Exponential backoff for failed copies and repairs. The master repeats its commands constantly,
 * and most causes of failure persist, so each consecutive failure doubles the pause. Not
 * thread-safe.
 */
final class CopyPauses {
  static final long FIRST_NANOS = 100_000_000L;
  static final long MAX_NANOS = 10_000_000_000L;

  private final Backoff backoff;

  /** The number of failures remembered. Beyond it the oldest is dropped, which ends its pause. */
  static final int MAX_ENTRIES = 1_024;

  private record Pause(ReplicaId learner, int failures, long until, long furthest) {}

  private final Map<ChunkHandle, Pause> pauses = new LinkedHashMap<>();

  CopyPauses(long maxNanos) {
    this.backoff = new Backoff(FIRST_NANOS, maxNanos);
  }

  /**
   * Whether this replica may be tried now. A pause applies to one replica id, so a command with a
   * new id starts at once.
   */
  boolean mayBegin(ChunkHandle chunk, ReplicaId learner, long now) {
    Pause pause = pauses.get(chunk);
    return pause == null || !pause.learner.equals(learner) || now - pause.until >= 0;
  }

  /** Whether an attempt is the first, or has come further than all that failed. */
  boolean isProgress(ChunkHandle chunk, ReplicaId learner, long position) {
    Pause pause = pauses.get(chunk);
    return pause == null || !pause.learner.equals(learner) || position > pause.furthest;
  }

  /** Records a failure at this position, and returns the pause in nanoseconds. */
  long failed(ChunkHandle chunk, ReplicaId learner, long position, long now) {
    @Nullable Pause before = pauses.remove(chunk);
    int earlierFailures = 0;
    long furthest = position;
    if (before != null && before.learner.equals(learner)) {
      earlierFailures = before.failures;
      furthest = Math.max(position, before.furthest);
    }
    long nanos = backoff.pauseNanos(earlierFailures);
    pauses.put(chunk, new Pause(learner, earlierFailures + 1, now + nanos, furthest));
    if (pauses.size() > MAX_ENTRIES) {
      pauses.remove(pauses.keySet().iterator().next());
    }
    return nanos;
  }

  /** Records a success, which resets the backoff. */
  void done(ChunkHandle chunk) {
    pauses.remove(chunk);
  }
}
