package io.leasefs.simulator;

import io.leasefs.client.edge.Futures;
import io.leasefs.simulator.log.SimulatedGroup;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.Workload;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A run that takes its cluster through a fixed order of phases, instead of drawing faults. */
abstract class DirectedRun {
  static final long MILLI = 1_000_000;
  static final long SECOND = 1_000 * MILLI;

  /** Several times what the largest load needs on the slowest link. */
  static final long PHASE_LIMIT_NANOS = 1_000 * SECOND;

  final EventLoop loop;
  final SimulatedWorld world;
  private final String invariant;
  private final long seed;
  private final List<String> running = new ArrayList<>();

  /**
   * @param invariant is violated if a job fails, or a phase does not end
   */
  DirectedRun(
      String invariant, long seed, Swarm swarm, @Nullable Consumer<String> trace, long maxEvents) {
    this.invariant = invariant;
    this.seed = seed;
    this.loop = new EventLoop(seed, trace);
    this.world = new SimulatedWorld(loop, swarm, SimulatedGroup.size(seed));
    loop.cutAfter(maxEvents);
  }

  final void startServers() {
    world.startAll();
    poll("the start", () -> world.liveServers() == world.swarm().chunkServers());
  }

  final boolean hasRunningJobs() {
    return !running.isEmpty();
  }

  final void start(String name, Supplier<CompletableFuture<?>> job) {
    if (loop.isOver()) {
      return;
    }
    loop.note("BEGIN " + name);
    running.add(name);
    Futures.onDone(
        job.get(),
        _ -> {
          loop.note("DONE " + name);
          running.remove(name);
        },
        failure -> loop.violated(invariant, name + " fails with " + failure));
  }

  final void awaitJobs() {
    pass(PHASE_LIMIT_NANOS, running::isEmpty);
    if (!loop.isOver() && !running.isEmpty()) {
      loop.violated(invariant, running + " do not end");
    }
  }

  /** Awaits a condition that is too expensive to evaluate after each event. */
  final void poll(String what, BooleanSupplier isDone) {
    long limit = loop.now() + PHASE_LIMIT_NANOS;
    while (!loop.isOver() && !isDone.getAsBoolean()) {
      if (loop.now() > limit) {
        loop.violated(invariant, what + " does not end");
      }
      pass(SECOND, () -> false);
    }
  }

  final void pass(long nanos, BooleanSupplier isDone) {
    long limit = loop.now() + nanos;
    boolean due = true;
    while (due && !loop.isOver() && !isDone.getAsBoolean()) {
      due = loop.step(limit);
    }
  }

  final Outcome outcome(Workload workload, long acknowledged, String drawn) {
    return Outcome.of(
        seed, world, List.of(workload.name()), acknowledged, /* struck= */ List.of(), drawn);
  }
}
