package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A client's workload that takes a bounded number of random steps, one after another. */
abstract class SteppedWorkload {
  protected final EventLoop loop;
  protected final ClientStack client;
  protected final Random random;
  protected final SmallFileClient smallFiles;
  private final String name;
  private final Set<ErrorCode> expected;
  private final long meanPauseNanos;
  private int stepsLeft;
  private boolean finishing;
  private boolean done;

  /**
   * @param name the invariant name under which unexpected errors are reported
   * @param expected the definite errors that a step may end with
   */
  SteppedWorkload(
      String name, ClientStack client, Random random, int steps, Set<ErrorCode> expected) {
    this.name = name;
    this.loop = client.loop;
    this.client = client;
    this.random = random;
    this.smallFiles = client.newSmallFileClient();
    this.stepsLeft = steps;
    this.expected = expected;
    this.meanPauseNanos = client.swarm.loadNanos() / steps;
  }

  protected abstract CompletableFuture<?> prepare();

  protected abstract CompletableFuture<?> step();

  /** Runs after the last step. */
  protected CompletableFuture<?> end() {
    return CompletableFuture.completedFuture(true);
  }

  final void begin() {
    await(prepare());
  }

  final void finish() {
    stepsLeft = 0;
    finishing = true;
  }

  /** Whether the run is ending, so that a long step should begin no further work. */
  protected final boolean isFinishing() {
    return finishing;
  }

  final boolean isDone() {
    return done;
  }

  protected final <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** A file name that no other workload or process uses. */
  protected final String newName() {
    return Long.toString(random.nextLong(1L << 62));
  }

  /** Waits for a random time below the limit. */
  protected final CompletableFuture<Boolean> pause(long maxNanos) {
    return client.process.sleep(random.nextLong(maxNanos));
  }

  private void await(CompletableFuture<?> step) {
    Futures.onDone(step, _ -> pause(), this::failed);
  }

  private void pause() {
    long maxNanos = random.nextInt(3) == 0 ? client.swarm.wireNanos() : 2 * meanPauseNanos;
    var _ = client.process.after(random.nextLong(1 + maxNanos), this::next);
  }

  private void next() {
    if (stepsLeft-- > 0) {
      await(step());
    } else {
      Futures.onDone(end().whenComplete((_, _) -> done = true), _ -> {}, this::report);
    }
  }

  private void failed(LeaseFsException failure) {
    report(failure);
    if (!loop.isEnding()) {
      pause();
    }
  }

  private void report(LeaseFsException failure) {
    if (loop.isEnding()) {
      return; // the client was killed inside a paused task
    }
    loop.note(client.process.host() + " " + name + " step failed: " + failure);
    if (failure.code().reaction() == ErrorCode.Reaction.TELL
        && !expected.contains(failure.code())) {
      loop.violated(name, "a step failed with " + failure.code() + ": " + failure);
    }
  }

  @Override
  public final String toString() {
    return name;
  }
}
