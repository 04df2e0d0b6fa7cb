package io.leasefs.simulator;

import static io.leasefs.simulator.runtime.SplitMixRandom.pick;

import io.leasefs.common.model.Durability;
import io.leasefs.simulator.runtime.Rates;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.OverloadWorkload;
import java.util.List;
import java.util.Random;

/** What a seed draws for an {@link OverloadRun}. */
record OverloadPlan(
    Swarm swarm, Rates rates, Slow slow, Background background, List<OverloadWorkload.Job> jobs) {
  /** What is much slower than its peers during the overload. */
  enum Slow {
    NOTHING,
    SERVER_LINK,
    CLIENT_LINK,
    DISK
  }

  /** What an operator starts during the overload. */
  enum Background {
    NOTHING,
    DRAIN,
    CONVERSION
  }

  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;
  private static final long BYTES_PER_MEGABIT = 125_000;

  static OverloadPlan draw(Random random) {
    Background background = pick(random, List.of(Background.values()));
    Swarm swarm =
        Swarm.withoutRandomFaults(
            /* chunkServers= */ random.nextInt(background == Background.NOTHING ? 3 : 4, 7),
            /* clients= */ random.nextInt(1, 5),
            /* replication= */ random.nextInt(4) == 0 ? 2 : 3,
            random.nextBoolean() ? Durability.REPLICATED : Durability.SYNCED,
            /* ttlNanos= */ 10 * SECOND,
            /* clientTtlNanos= */ 15 * SECOND,
            /* wireNanos= */ random.nextInt(4) == 0 ? 10 * MILLI : MILLI / 2,
            /* writesOn= */ random.nextInt(4) > 0);
    Rates rates =
        new Rates(
            pick(random, List.of(5, 10, 20, 100)) * BYTES_PER_MEGABIT,
            random.nextLong(100 * MILLI),
            random.nextLong(20_000_000, 200_000_000),
            random.nextLong(8 * MILLI));
    return new OverloadPlan(
        swarm,
        rates,
        pick(random, List.of(Slow.values())),
        background,
        OverloadWorkload.drawJobs(random));
  }

  /** Returns the rates of the slow host. */
  Rates slowRates() {
    return switch (slow) {
      case NOTHING -> rates;
      case SERVER_LINK, CLIENT_LINK ->
          rates.withLink(Math.max(2 * BYTES_PER_MEGABIT, rates.linkBytesPerSecond() / 10));
      case DISK -> rates.withDisk(4_000_000);
    };
  }
}
