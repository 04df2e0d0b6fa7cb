package io.leasefs.chunkserver;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.Scrubber;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.common.concurrent.SerialExecutor;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link Scrubber} of one data directory on that directory's threads. Thread-safe. */
final class ScrubLoop {
  private static final Logger logger = LoggerFactory.getLogger(ScrubLoop.class);
  private static final long RETRY_NANOS = 60_000_000_000L;

  private final ReplicaLoop.Context context;
  private final ChunkStore volume;
  private final DiskSettings settings;
  private final Scrubber scrubber;
  private final Executor steps;

  /** Numbers the starts and stops. A scheduled step of an earlier one is dropped. */
  private final AtomicLong generation = new AtomicLong();

  private volatile boolean inRound;

  ScrubLoop(
      ReplicaLoop.Context context,
      ChunkStore volume,
      DiskSettings settings,
      BiConsumer<ReplicaContent, Scrubber.Finding> findings) {
    this.context = context;
    this.volume = volume;
    this.settings = settings;
    this.scrubber = new Scrubber(volume, this::rate, settings.scrubRoundNanos(), findings);
    this.steps = new SerialExecutor(volume.threads());
  }

  /** Continues the round that the last process left. */
  void resume() {
    long started = generation.incrementAndGet();
    steps.execute(() -> step(started));
  }

  /** Begins a round now, even if background scrubbing is disabled. */
  void startOver() {
    steps.execute(scrubber::startOver);
    resume();
  }

  void stop() {
    generation.incrementAndGet();
  }

  boolean isInRound() {
    return inRound && volume.health().failure().isEmpty();
  }

  Scrubber scrubber() {
    return scrubber;
  }

  private long rate() {
    return settings
        .scrubBytesPerSecond()
        .filter(rate -> rate > 0)
        .orElseGet(
            () ->
                Scrubber.rateFor(
                    volume.health().usedBytes(), volume.count(), settings.scrubPeriodNanos()));
  }

  private void step(long started) {
    if (started != generation.get() || volume.health().failure().isPresent()) {
      return;
    }
    long rounds = scrubber.rounds();
    long wait = verifySome();
    inRound = scrubber.rounds() == rounds;
    if (inRound || settings.scrubsContinuously()) {
      context.scheduler().after(wait, () -> steps.execute(() -> step(started)));
    }
  }

  /**
   * Returns the time to wait. Reading counts towards it, but a busy disk keeps half of the pause.
   */
  private long verifySome() {
    long began = context.clock().nanos();
    try {
      long wait = scrubber.step(began);
      return Math.max(wait / 2, wait - (context.clock().nanos() - began));
    } catch (RuntimeException e) {
      logger.error("scrubbing failed", e);
      return RETRY_NANOS;
    }
  }
}
