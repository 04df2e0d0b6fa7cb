package io.leasefs.chunkserver;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.Scrubber;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Scheduler;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link Scrubber} of one data directory on that directory's threads. Thread-safe. */
final class ScrubLoop {
  private static final Logger logger = LoggerFactory.getLogger(ScrubLoop.class);
  private static final long RETRY_NANOS = 60_000_000_000L;

  private final Clock clock;
  private final Scheduler scheduler;
  private final ChunkStore volume;
  private final DiskSettings settings;
  private final Scrubber scrubber;
  private final Executor steps;
  private final AtomicReference<@Nullable Run> current = new AtomicReference<>();

  private volatile boolean inRound;

  /**
   * The steps from one start until the next start or stop. Its last timer may be pending for long
   * after that, and must not keep a removed disk's store and buffers in memory.
   */
  private static final class Run {
    private final Executor steps;
    private volatile @Nullable ScrubLoop loop;

    Run(ScrubLoop loop) {
      this.steps = loop.steps;
      this.loop = loop;
    }

    void submitStep() {
      steps.execute(() -> {
        ScrubLoop running = loop;
        if (running != null) {
          running.step(this);
        }
      });
    }
  }

  ScrubLoop(
      Clock clock,
      Scheduler scheduler,
      ChunkStore volume,
      DiskSettings settings,
      BiConsumer<ReplicaContent, Scrubber.Finding> findings) {
    this.clock = clock;
    this.scheduler = scheduler;
    this.volume = volume;
    this.settings = settings;
    this.scrubber = new Scrubber(volume, this::rate, settings.scrubRoundNanos(), findings);
    this.steps = new SerialExecutor(volume.threads());
  }

  /** Continues the round that the last process left. */
  void resume() {
    Run run = new Run(this);
    replaceRun(run);
    run.submitStep();
  }

  /** Begins a round now, even if background scrubbing is disabled. */
  void startOver() {
    steps.execute(scrubber::startOver);
    resume();
  }

  void stop() {
    replaceRun(null);
  }

  private void replaceRun(@Nullable Run next) {
    Run ended = current.getAndSet(next);
    if (ended != null) {
      ended.loop = null;
    }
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
        .orElseGet(() ->
            Scrubber.rateFor(
                volume.health().usedBytes(), volume.count(), settings.scrubPeriodNanos()));
  }

  private void step(Run run) {
    if (volume.health().failure().isPresent()) {
      return;
    }
    long rounds = scrubber.rounds();
    long wait = verifySome();
    inRound = scrubber.rounds() == rounds;
    if (inRound || settings.scrubsContinuously()) {
      scheduler.after(wait, run::submitStep);
    }
  }

  /**
   * Returns the time to wait. Reading counts towards it, but a busy disk keeps half of the pause.
   */
  private long verifySome() {
    long began = clock.nanos();
    try {
      long wait = scrubber.step(began);
      return Math.max(wait / 2, wait - (clock.nanos() - began));
    } catch (RuntimeException e) {
      logger.error("scrubbing failed", e);
      return RETRY_NANOS;
    }
  }
}
