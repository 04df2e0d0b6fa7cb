package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.evidence.Pacing;
import io.leasefs.tools.torture.Reply.Outcome;
import io.leasefs.tools.torture.Workload.Step;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * Runs one workload until it is stopped or a check fails.
 *
 * <p>Each round gets a new directory. The latest ones are kept through further faults, and are
 * verified again before they are deleted and at the end. A directory is also replaced after an
 * interrupted step, because a change with an unknown outcome can take effect at any later time.
 */
final class WorkloadLoop implements Runnable {
  private static final int KEPT_DIRECTORIES = 2;

  private static final Pacing FIRST_ROUND = new Pacing(1, Duration.ofSeconds(4));
  private static final Pacing LATER_ROUNDS = new Pacing(4, Duration.ofSeconds(15));

  private final Workload workload;
  private final String root;
  private final ChunkSizes chunkSizes;
  private final LeaseFs client;
  private final List<FileView> views;
  private final RandomGenerator random;
  private final Duration pause;
  private final CountDownLatch stopping;
  private final BooleanSupplier catchingUp;
  private final BooleanSupplier heldBack;
  private final Tally tally;
  private final Rounds<Step> rounds;
  private final Deque<CheckedDirectory> kept = new ArrayDeque<>();
  private volatile List<CheckedDirectory> verified = List.of();
  private volatile boolean hasRunEveryStep;
  private int lastNumber;
  private long extraPauseNanos;
  private String activity = "start";

  /** While {@code catchingUp} is true, the loop runs only to complete its first round. */
  WorkloadLoop(
      Workload workload,
      String root,
      ChunkSizes chunkSizes,
      LeaseFs client,
      RandomGenerator random,
      Duration pause,
      CountDownLatch stopping,
      BooleanSupplier catchingUp,
      BooleanSupplier heldBack,
      Tally tally) {
    this.workload = workload;
    this.root = root;
    this.chunkSizes = chunkSizes;
    this.client = client;
    this.views = workload.views();
    this.random = random;
    this.pause = pause;
    this.stopping = stopping;
    this.catchingUp = catchingUp;
    this.heldBack = heldBack;
    this.tally = tally;
    this.rounds = new Rounds<>(workload.steps(), random);
    workload.steps().forEach(step -> tally.add(step.operation(), 0));
  }

  @Override
  public void run() {
    try {
      while (stopping.getCount() > 0) {
        CheckedDirectory directory =
            new CheckedDirectory(client, views, root + "/" + ++lastNumber, chunkSizes, random);
        activity = "mkdir " + directory;
        directory.create();
        if (runRound(directory)) {
          keep(directory);
        } else {
          directory.remove();
        }
      }
      for (CheckedDirectory directory : kept) {
        verifyAgain(directory);
      }
      verified = List.copyOf(kept);
    } catch (Violation violation) {
      tally.fail(activity + ": " + violation.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      tally.fail(activity + ": " + e);
    }
  }

  boolean hasRunEveryStep() {
    return hasRunEveryStep;
  }

  /** The directories that passed the last verification; empty until the loop has ended. */
  List<CheckedDirectory> verified() {
    return verified;
  }

  /** Returns false if a step was interrupted. */
  private boolean runRound(CheckedDirectory directory) throws InterruptedException {
    while (!stopping.await(pause.toNanos() + extraPauseNanos, TimeUnit.NANOSECONDS)) {
      extraPauseNanos = 0;
      if (heldBack.getAsBoolean()) {
        // Otherwise all workloads would resume at the same moment.
        extraPauseNanos = ThreadLocalRandom.current().nextLong(FIRST_ROUND.limit().toNanos());
        continue;
      }
      if (hasRunEveryStep && catchingUp.getAsBoolean()) {
        continue;
      }
      long startNanos = System.nanoTime();
      Step step = rounds.remaining().getFirst();
      if (hasRunEveryStep && workload.skips(step)) {
        if (rounds.done(step)) {
          break;
        }
        continue;
      }
      activity = step.operation() + " in " + directory;
      try {
        runStep(step, directory);
      } catch (LeaseFsException e) {
        String error = e.code() + " (" + e.getMessage() + ")";
        Violation.unless(Outcome.of(e.code()).isTemporary(), "unexpected " + error);
        directory.resolve();
        tally.interrupted(step.operation(), error);
        rounds.postpone(step);
        return false;
      }
      directory.verify();
      // Steps through the interfaces already wait for killed and frozen processes.
      Pacing pacing = hasRunEveryStep && views.isEmpty() ? LATER_ROUNDS : FIRST_ROUND;
      extraPauseNanos = catchingUp.getAsBoolean() ? 0 : pacing.nanosAfter(startNanos);
      tally.add(step.operation(), 1);
      if (rounds.done(step)) {
        hasRunEveryStep = true;
        break;
      }
    }
    return true;
  }

  private static void runStep(Step step, CheckedDirectory directory) throws InterruptedException {
    try {
      step.action().run(directory);
    } catch (IOException e) {
      throw CheckedDirectory.causeOf(e);
    }
  }

  private void keep(CheckedDirectory directory) throws InterruptedException {
    kept.addLast(directory);
    if (kept.size() > KEPT_DIRECTORIES) {
      CheckedDirectory oldest = kept.removeFirst();
      verifyAgain(oldest);
      oldest.remove();
    }
  }

  private void verifyAgain(CheckedDirectory directory) throws InterruptedException {
    activity = "later check of " + directory;
    directory.verifyAgain();
  }
}
