package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Lets sequential code wait for the simulated cluster, and checks the safety rules meanwhile. */
public final class Driver {
  public static final long MILLI = 1_000_000;
  public static final long SECOND = 1_000 * MILLI;

  /** The invariant that a call breaks if it fails or does not end. */
  public static final String RECOVERY = "RECOVERY";

  /** Several times a client's timeout. */
  private static final long CALL_LIMIT_NANOS = 120 * SECOND;

  /** Several heartbeats, the first of which tells a new server the cluster's feature level. */
  private static final long STARTING_LIMIT_NANOS = 2 * SECOND;

  /** Most events of these runs are idle ticks. */
  private static final int CHECK_EVERY = 2_000;

  /** Ends the sequential code after a violation, or at the event limit. */
  public static final class RunEnded extends RuntimeException {}

  /** The users of the client hosts. Only the first claims no place in the cluster. */
  public enum User {
    OWNER,
    NEWCOMER,
    OPERATOR
  }

  public final EventLoop loop;
  public final SimulatedWorld world;
  public final Random random;

  private long nextCheck = CHECK_EVERY;

  public Driver(EventLoop loop, Swarm swarm, int masters, Random random) {
    this.loop = loop;

    this.world = new SimulatedWorld(loop, swarm, masters);
    this.random = random;
  }

  /** Replaces this user's process with one that knows nothing. */
  public ClientStack newClient(User user) {
    return new ClientStack(world, newProcess(user));
  }

  public SimulatedProcess newProcess(User user) {
    Host host = world.clientHosts().get(List.of(User.values()).indexOf(user));
    world.kill(host);
    return host.begin();
  }

  public <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  public void pass(long nanos) {
    pass(nanos, () -> false);
  }

  public void pass(long nanos, BooleanSupplier isDone) {
    long limit = loop.now() + nanos;
    while (!loop.isOver() && !isDone.getAsBoolean() && loop.step(limit)) {
      if (loop.steps() >= nextCheck) {
        checkSafety();
      }
    }
    if (loop.isOver()) {
      throw new RunEnded();
    }
  }

  /** Evaluates a condition once a second, and returns whether it came to hold in time. */
  public boolean poll(long nanos, BooleanSupplier condition) {
    long limit = loop.now() + nanos;
    while (!condition.getAsBoolean()) {
      if (loop.now() >= limit) {
        return false;
      }
      pass(SECOND);
    }
    return true;
  }

  /** Waits for a call that may fail, but must end. */
  public Optional<LeaseFsException> failureOf(String what, CompletableFuture<?> call) {
    return failureOf(what, call, () -> {});
  }

  /** Also runs {@code look} after each step, to observe a state that may not last. */
  public Optional<LeaseFsException> failureOf(
      String what, CompletableFuture<?> call, Runnable look) {
    pass(
        CALL_LIMIT_NANOS,
        () -> {
          look.run();
          return call.isDone();
        });
    require(RECOVERY, call.isDone(), what + " does not end");
    return call.isCompletedExceptionally()
        ? Optional.of(Futures.failureOf(call.exceptionNow()))
        : Optional.empty();
  }

  /** Waits for a call that must succeed. */
  public <T> T await(String what, CompletableFuture<T> call) {
    failureOf(what, call)
        .ifPresent(failure -> fail(RECOVERY, what + " fails: " + failure.getMessage()));
    return call.join();
  }

  /** Like {@link #await}, but repeats the call while a new server answers that it is starting. */
  public <T> T awaitOnceStarted(String what, Supplier<CompletableFuture<T>> attempt) {
    long limit = loop.now() + STARTING_LIMIT_NANOS;
    CompletableFuture<T> call = attempt.get();
    while (failureOf(what, call).filter(why -> why.code() == ErrorCode.STARTING).isPresent()
        && loop.now() < limit) {
      pass(100 * MILLI);
      call = attempt.get();
    }
    return await(what, call);
  }

  public void require(String invariant, boolean holds, String otherwise) {
    if (!holds) {
      fail(invariant, otherwise);
    }
  }

  public void fail(String invariant, String message) {
    loop.violated(invariant, message);
    throw new RunEnded();
  }

  public void checkSafety() {
    nextCheck = loop.steps() + CHECK_EVERY;
    world.check();
  }
}
