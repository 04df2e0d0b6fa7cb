package io.leasefs.simulator;

import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.rules.LoadRules;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.Links;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.workload.OverloadWorkload;
import io.leasefs.simulator.workload.Workload;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A run without faults, which checks I28 by overloading a cluster between two benchmarks. */
final class OverloadRun extends DirectedRun {
  private static final long PLAN = 0x6f7665726c6f6164L;

  /** The overload has ended once the links have been idle for this long. */
  private static final long IDLE_NANOS = 2 * SECOND;

  /** Random delays alone can add this much to a benchmark. */
  private static final long JITTER_NANOS = 300 * MILLI;

  private final OverloadPlan plan;

  private final Links links;
  private final OverloadWorkload workload;

  OverloadRun(long seed, @Nullable Consumer<String> trace, long maxEvents) {
    Random random = new SplitMixRandom(new SplitMixRandom(seed ^ PLAN).nextLong());
    OverloadPlan plan = OverloadPlan.draw(random);
    super(LoadRules.NAME, seed, plan.swarm(), trace, maxEvents);
    this.plan = plan;
    this.links = world.network().links();
    this.workload = new OverloadWorkload(world, random);

    loop.note(plan.toString());
  }

  Outcome run() {
    world.hosts().forEach(host -> host.setRates(plan.rates()));
    startServers();
    world.checks().load.enforce(plan.swarm().replication());
    start("the preparation", workload::prepare);
    awaitJobs();
    long before = benchmark();
    overload();
    long after = benchmark();
    if (!loop.isOver() && after > before * 5 / 4 + JITTER_NANOS) {
      loop.violated(
          LoadRules.NAME,
          "the benchmark took %s ms before the overload, and %s ms after it"
              .formatted(before / MILLI, after / MILLI));
    }
    if (!loop.isOver()) {
      world.checks().load.checkTraffic(links.sentBytes());
    }
    world.checks().all();
    return outcome(Workload.OVERLOAD, workload.acknowledged(), plan.toString());
  }

  private long benchmark() {
    long begun = loop.now();
    start("the benchmark", workload::benchmark);
    awaitJobs();
    return loop.now() - begun;
  }

  private void overload() {
    if (loop.isOver()) {
      return;
    }
    List<ChunkNode> nodes = world.chunkServers().nodes();
    ChunkNode drained = nodes.get(loop.random().nextInt(nodes.size()));
    Host slow =
        plan.slow() == OverloadPlan.Slow.CLIENT_LINK
            ? world.clientHosts().getFirst()
            : nodes.getFirst().host();
    slow.setRates(plan.slowRates());
    plan.jobs().forEach(job -> start(job.name(), () -> workload.start(job)));
    pass(loop.random().nextLong(2 * SECOND), () -> false);
    switch (plan.background()) {
      case NOTHING -> {}
      case DRAIN -> drain(drained, slow);
      case CONVERSION -> start("the policy change", workload::convert);
    }
    awaitJobs();
    slow.setRates(plan.rates());
    poll("the background work", () -> links.idleNanos() >= IDLE_NANOS && isBackgroundDone(drained));
    poll(
        "the convergence of replicas",
        () -> world.chunks().stream().allMatch(this::hasEqualReplicas));
  }

  private void drain(ChunkNode drained, Host slow) {
    world.masters().drain(drained, false);
    if (plan.slow() == OverloadPlan.Slow.SERVER_LINK
        && !slow.equals(drained.host())
        && plan.swarm().chunkServers() - 1 == plan.swarm().replication()
        && hasRunningJobs()) {
      loop.reached("EVERY_CHUNK_NEEDS_THE_SLOW_SERVER");
    }
  }

  private boolean isBackgroundDone(ChunkNode drained) {
    return switch (plan.background()) {
      case NOTHING -> true;
      case DRAIN ->
          world.chunks().stream()
              .allMatch(chunk -> chunk.active().memberAt(drained.id()).isEmpty());
      case CONVERSION ->
          world.chunks().stream().anyMatch(chunk -> world.stripeOf(chunk).isPresent());
    };
  }

  private boolean hasEqualReplicas(ChunkEntry chunk) {
    return chunk.pending().isEmpty()
        && world.checks().convergence.difference(chunk.handle(), chunk.active().members()) == null;
  }
}
