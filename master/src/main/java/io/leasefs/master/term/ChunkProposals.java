package io.leasefs.master.term;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.Causes;
import io.leasefs.common.model.Backoff;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.lease.Deadlines;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult.Rejected;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Allows one log entry in flight per chunk, and backs off after a rejection. */
public final class ChunkProposals {
  private static final Logger logger = LoggerFactory.getLogger(ChunkProposals.class);

  private static final Backoff PAUSES = new Backoff(50_000_000, 5_000_000_000L);

  /** The first rejections in a row are usually due to stale state, so their pause does not grow. */
  private static final int PROMPT_RETRIES = 3;

  /** A few entries of the log. More would only delay clients' changes. */
  private static final int BUSY_PROPOSALS = 1_024;

  private record Rejections(int count, long lastNanos) {
    long pauseNanos() {
      return PAUSES.pauseNanos(Math.max(0, count - PROMPT_RETRIES));
    }
  }

  /** Least recently rejected first. */
  private final SequencedMap<ChunkHandle, Rejections> rejections = new LinkedHashMap<>();

  private final Set<ChunkHandle> inFlight = new HashSet<>();
  private final Deadlines<ChunkHandle> pausedUntil = new Deadlines<>();
  private final Clock clock;
  private final Proposer log;
  private final ServerView servers;
  private final Consumer<ChunkHandle> sync;

  /** When to read the servers from the log again, once for all recent rejections. */
  private long serverSyncNanos = Long.MAX_VALUE;

  public ChunkProposals(Clock clock, Proposer log, ServerView servers, Consumer<ChunkHandle> sync) {
    this.clock = clock;
    this.log = log;
    this.servers = servers;
    this.sync = sync;
  }

  /** Proposes unless an entry is in flight or the chunk is paused. */
  public void propose(ChunkHandle chunk, Operation operation, Runnable applied) {
    if (isPaused(chunk) || !inFlight.add(chunk)) {
      return;
    }
    log.propose(
        operation,
        new CompletableFuture<>(),
        _ -> {
          inFlight.remove(chunk);
          rejections.remove(chunk);
          applied.run();
        },
        (committed, failure) -> {
          if (failure != null) {
            logger.warn(
                "not logged chunk={} op={} reason=\"{}\"",
                chunk,
                operation,
                Causes.describe(failure));
            pause(chunk, PAUSES.firstNanos());
          } else if (committed != null && committed.result() instanceof Rejected rejected) {
            pause(chunk, rejected(chunk, operation, rejected));
          } else if (committed != null && !committed.effects().changed().contains(chunk)) {
            sync.accept(chunk); // Its next step may have waited for this entry.
          }
        });
  }

  /** Backs off, because the decision was based on stale state. */
  private void pause(ChunkHandle chunk, long nanos) {
    inFlight.remove(chunk);
    serverSyncNanos = Math.min(serverSyncNanos, clock.nanos() + PAUSES.firstNanos());
    pausedUntil.set(chunk, clock.nanos() + nanos);
    sync.accept(chunk);
  }

  /** Returns the pause before the next attempt. Logs only until the pause is at its maximum. */
  private long rejected(ChunkHandle chunk, Operation operation, Rejected result) {
    Rejections before = rejections.getOrDefault(chunk, new Rejections(0, 0));
    Rejections now = new Rejections(before.count() + 1, clock.nanos());
    rejections.putLast(chunk, now);
    if (now.pauseNanos() < PAUSES.maxNanos()) {
      logger.info("rejected chunk={} op={} reason={}", chunk, operation, result.message());
    } else if (before.pauseNanos() < PAUSES.maxNanos()) {
      logger.warn(
          "rejected repeatedly, further rejections are not logged chunk={} op={} reason={}",
          chunk,
          operation,
          result.message());
    }
    return now.pauseNanos();
  }

  public boolean isInFlight(ChunkHandle chunk) {
    return inFlight.contains(chunk);
  }

  public boolean isPaused(ChunkHandle chunk) {
    return pausedUntil.isAfter(chunk, clock.nanos());
  }

  /** Whether so many proposals wait for the log that no new work should begin. */
  public boolean isBusy() {
    return inFlight.size() >= BUSY_PROPOSALS;
  }

  public boolean hasPaused() {
    return !pausedUntil.isEmpty();
  }

  /** Resumes chunks whose back-off is over; returns the next deadline. */
  public long tick(long now) {
    while (!rejections.isEmpty()
        && now - rejections.firstEntry().getValue().lastNanos() > 2 * PAUSES.maxNanos()) {
      rejections.pollFirstEntry();
    }
    if (now >= serverSyncNanos) {
      serverSyncNanos = Long.MAX_VALUE;
      servers.sync();
    }
    Slice slice = new Slice(clock, BUSY_PROPOSALS);
    while (pausedUntil.hasDue(now) && slice.take()) {
      sync.accept(pausedUntil.removeFirst());
    }
    return pausedUntil.next();
  }
}
