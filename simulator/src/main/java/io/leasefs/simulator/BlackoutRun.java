package io.leasefs.simulator;

import io.leasefs.client.CreateOptions;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.BlackoutWorkload;
import io.leasefs.simulator.workload.ClientStack;
import io.leasefs.simulator.workload.FinishedWrites;
import io.leasefs.simulator.workload.Workload;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A run in which all servers lose power at once, several times, while clients write with default
 * settings. Some clients lose power too, and the others continue with their open files.
 */
final class BlackoutRun extends DirectedRun {
  private static final long PLAN = 0x626c61636b6f7574L;
  private static final long TTL_NANOS = 2 * SECOND;
  private static final int MAX_BLACKOUTS = 3;

  private final Random random;
  private final FinishedWrites finished;
  private final List<BlackoutWorkload> workloads = new ArrayList<>();

  BlackoutRun(long seed, @Nullable Consumer<String> trace, long maxEvents) {
    Random random = new SplitMixRandom(new SplitMixRandom(seed ^ PLAN).nextLong());
    super(FinishedWrites.NAME, seed, drawSwarm(random), trace, maxEvents);
    this.random = random;
    this.finished = new FinishedWrites(loop);
    loop.note(world.swarm().toString());
  }

  private static Swarm drawSwarm(Random random) {
    int servers = random.nextInt(3, 6);
    return new Swarm(
        servers,
        /* clients= */ random.nextInt(2, 5),
        /* replication= */ random.nextInt(4) == 0 ? 2 : 3,
        CreateOptions.DEFAULT.durability(),
        TTL_NANOS,
        /* clientTtlNanos= */ random.nextBoolean() ? 15 * SECOND : 2 * SECOND,
        /* loadNanos= */ 2 * SECOND,
        EnumSet.of(Swarm.Fault.POWER_CUT, Swarm.Fault.POWER_OUT),
        /* everyNanos= */ 0,
        /* loss= */ 0,
        /* doubling= */ 0,
        /* wireNanos= */ random.nextInt(4) == 0 ? 10 * MILLI : MILLI / 2,
        /* slowLogNanos= */ 2 * MILLI,
        /* maxRecordBytes= */ 0,
        /* writesOn= */ random.nextInt(4) > 0,
        /* clocksInBound= */ true,
        /* powerCuts= */ servers,
        /* scrubs= */ false,
        /* files= */ 0,
        /* readsOneIn= */ 15,
        /* lingers= */ false,
        /* clocksOpposed= */ false,
        /* heartbeatNanos= */ TTL_NANOS / 10,
        LeaseTerms.ofTtl(TTL_NANOS).driftPpm());
  }

  Outcome run() {
    startServers();
    for (int left = random.nextInt(MAX_BLACKOUTS); left >= 0 && !loop.isOver(); left--) {
      world.clientHosts().stream().filter(host -> host.process() == null).forEach(this::work);
      pass(200 * MILLI + random.nextLong(3 * SECOND), () -> false);
      cutAllPower();
      pass(random.nextLong(3 * SECOND), () -> false);
      startServers();
    }
    poll("the clients' work", () -> workloads.stream().allMatch(BlackoutWorkload::hasEnded));
    Host auditor = world.addClientHost("auditor");
    start("the audit", () -> finished.audit(clientOn(auditor)));
    awaitJobs();
    world.checks().all();
    return outcome(Workload.BLACKOUT, finished.count(), world.swarm().toString());
  }

  private void work(Host host) {
    workloads.add(
        BlackoutWorkload.start(clientOn(host), finished, new SplitMixRandom(random.nextLong())));
  }

  private ClientStack clientOn(Host host) {
    return new ClientStack(world, host.begin());
  }

  private void cutAllPower() {
    loop.note("BLACKOUT");
    world.power().cutAll(() -> random.nextInt(3) == 0 ? random.nextDouble() : 0);
    world.masters().hosts().forEach(world::kill);
    for (Host host : world.clientHosts()) {
      if (random.nextBoolean()) {
        world.kill(host);
      }
    }
  }
}
