package io.leasefs.simulator;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.log.SimulatedGroup;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.rules.LoadRules;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.Links;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.workload.OverloadWorkload;
import io.leasefs.simulator.workload.Workload;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A run without faults, which checks I28 by overloading a cluster between two benchmarks. */
final class OverloadRun {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;
  private static final long PLAN = 0x6f7665726c6f6164L;

  /** Several times what the largest load needs on the slowest link. */
  private static final long PHASE_LIMIT_NANOS = 1_000 * SECOND;

  /** The overload has ended once the links have been idle for this long. */
  private static final long IDLE_NANOS = 2 * SECOND;

  /** Random delays alone can add this much to a benchmark. */
  private static final long JITTER_NANOS = 300 * MILLI;

  private final long seed;
  private final EventLoop loop;
  private final OverloadPlan plan;
  private final SimulatedWorld world;
  private final Links links;
  private final OverloadWorkload workload;
  private final List<String> running = new ArrayList<>();

  OverloadRun(long seed, @Nullable Consumer<String> trace, long maxEvents) {
    Random random = new SplitMixRandom(new SplitMixRandom(seed ^ PLAN).nextLong());
    this.seed = seed;
    this.loop = new EventLoop(seed, trace);
    this.plan = OverloadPlan.draw(random);
    this.world = new SimulatedWorld(loop, plan.swarm(), SimulatedGroup.size(seed));
    this.links = world.network().links();
    this.workload = new OverloadWorkload(world, plan.swarm(), random);
    loop.cutAfter(maxEvents);
    loop.note(plan.toString());
  }

  Outcome run() {
    world.hosts().forEach(host -> host.setRates(plan.rates()));
    world.startAll();
    poll("the start", () -> world.liveServers() == plan.swarm().chunkServers());
    world.checks().load().enforce(plan.swarm().replication());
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
      world.checks().load().checkTraffic(links.sentBytes());
    }
    world.checks().all();
    return outcome();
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
    poll("the convergence of replicas", () -> chunks().stream().allMatch(this::hasEqualReplicas));
  }

  private void drain(ChunkNode drained, Host slow) {
    world.masters().drain(drained, false);
    if (plan.slow() == OverloadPlan.Slow.SERVER_LINK
        && !slow.equals(drained.host())
        && plan.swarm().chunkServers() - 1 == plan.swarm().replication()
        && !running.isEmpty()) {
      loop.reached("EVERY_CHUNK_NEEDS_THE_SLOW_SERVER");
    }
  }

  private boolean isBackgroundDone(ChunkNode drained) {
    return switch (plan.background()) {
      case NOTHING -> true;
      case DRAIN ->
          chunks().stream().allMatch(chunk -> chunk.active().memberAt(drained.id()).isEmpty());
      case CONVERSION -> chunks().stream().anyMatch(this::isCoded);
    };
  }

  private boolean isCoded(ChunkEntry chunk) {
    return world.state().read(view -> view.stripes().of(chunk.handle())).isPresent();
  }

  private boolean hasEqualReplicas(ChunkEntry chunk) {
    return chunk.pending().isEmpty()
        && world.checks().convergence.difference(chunk.handle(), chunk.active().members()) == null;
  }

  private List<ChunkEntry> chunks() {
    return world.state().read(view -> view.chunksAfter(new ChunkHandle(0), 10_000));
  }

  private void start(String name, Supplier<CompletableFuture<?>> job) {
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
        failure -> loop.violated(LoadRules.NAME, name + " fails with " + failure));
  }

  private void awaitJobs() {
    pass(PHASE_LIMIT_NANOS, running::isEmpty);
    if (!loop.isOver() && !running.isEmpty()) {
      loop.violated(LoadRules.NAME, running + " do not end");
    }
  }

  /** Awaits a condition that is too expensive to evaluate after each event. */
  private void poll(String what, BooleanSupplier isDone) {
    long limit = loop.now() + PHASE_LIMIT_NANOS;
    while (!loop.isOver() && !isDone.getAsBoolean()) {
      if (loop.now() > limit) {
        loop.violated(LoadRules.NAME, what + " does not end");
      }
      pass(SECOND, () -> false);
    }
  }

  private void pass(long nanos, BooleanSupplier isDone) {
    long limit = loop.now() + nanos;
    boolean due = true;
    while (due && !loop.isOver() && !isDone.getAsBoolean()) {
      due = loop.step(limit);
    }
  }

  private Outcome outcome() {
    Checks checks = world.checks();
    return new Outcome(
        seed,
        loop.digest(),
        loop.steps(),
        loop.sinceTheBeginning(),
        workload.acknowledged(),
        /* unknown= */ 0,
        checks.leases.grants(),
        checks.acknowledgements.tenures(),
        checks.leases.failovers(),
        List.of(Workload.OVERLOAD.name()),
        world.masters().hosts().size(),
        world.masters().elections(),
        checks.leases.handOverNanos(),
        checks.leases.earlyHandOverNanos(),
        /* faultsByKind= */ Map.of(),
        /* struck= */ List.of(),
        /* stops= */ Map.of(),
        loop.coverage(),
        /* histories= */ 0,
        /* undecided= */ 0,
        /* convergeNanos= */ 0,
        /* unavailable= */ false,
        Optional.ofNullable(loop.violation()),
        loop.violation() == null ? List.of() : loop.newest(),
        plan.toString());
  }
}
