package io.leasefs.master.reconfig;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult.Rejected;
import io.leasefs.master.term.LeaderContext;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Allows one log entry in flight per chunk, and backs off after a rejection. */
final class ChunkProposals {
  private static final Logger logger = LoggerFactory.getLogger(ChunkProposals.class);

  private static final long PAUSE_NANOS = 50_000_000;

  private final Set<ChunkHandle> inFlight = new HashSet<>();
  private final Map<ChunkHandle, Long> pausedUntil = new TreeMap<>();
  private final LeaderContext context;
  private final Consumer<ChunkHandle> sync;

  ChunkProposals(LeaderContext context, Consumer<ChunkHandle> sync) {
    this.context = context;
    this.sync = sync;
  }

  /** Proposes unless an entry is in flight; synchronizes the chunk afterwards. */
  void propose(ChunkHandle chunk, Operation operation, Runnable applied) {
    if (!inFlight.add(chunk)) {
      return;
    }
    context.propose(
        operation,
        (committed, failure) -> {
          inFlight.remove(chunk);
          if (failure != null) {
            logger.warn(
                "not logged chunk={} op={} reason={}", chunk, operation, failure.toString());
          } else if (committed != null && committed.result() instanceof Rejected rejected) {
            logger.info("rejected chunk={} op={} reason={}", chunk, operation, rejected.message());
          } else {
            applied.run();
            sync.accept(chunk);
            return;
          }
          // The decision was based on stale state.
          pausedUntil.put(chunk, context.clock.nanos() + PAUSE_NANOS);
          context.syncServers();
          sync.accept(chunk);
        });
  }

  boolean isInFlight(ChunkHandle chunk) {
    return inFlight.contains(chunk);
  }

  boolean isPaused(ChunkHandle chunk) {
    Long until = pausedUntil.get(chunk);
    return until != null && context.clock.nanos() < until;
  }

  boolean hasPaused() {
    return !pausedUntil.isEmpty();
  }

  /** Resumes chunks whose back-off is over; returns the next deadline. */
  long tick(long now) {
    long next = Long.MAX_VALUE;
    for (Map.Entry<ChunkHandle, Long> pause : new TreeMap<>(pausedUntil).entrySet()) {
      if (pause.getValue() <= now) {
        pausedUntil.remove(pause.getKey());
        sync.accept(pause.getKey());
      } else {
        next = Math.min(next, pause.getValue());
      }
    }
    return next;
  }
}
