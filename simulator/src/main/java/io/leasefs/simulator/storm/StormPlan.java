package io.leasefs.simulator.storm;

import static io.leasefs.simulator.workload.Driver.MILLI;
import static io.leasefs.simulator.workload.Driver.SECOND;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.master.term.RepairDelays;
import io.leasefs.simulator.runtime.Swarm;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/**
 * What a seed draws for a {@link StormRun}.
 *
 * @param secondDisks how many chunkservers have two disks
 * @param wireNanos the longest normal delay between two hosts
 * @param logNanos the longest commit latency of the master's log
 * @param faults the kinds of faults, each as often as it is likely
 * @param faultEveryNanos the average time between two faults
 * @param timedFaults how many further faults strike just after a decision of the master
 */
record StormPlan(
    int masters,
    int servers,
    int secondDisks,
    int replication,
    Durability durability,
    Optional<ErasureScheme> scheme,
    long wireNanos,
    long logNanos,
    RepairDelays repairDelays,
    Optional<Situation> situation,
    List<Fault> faults,
    long faultEveryNanos,
    int timedFaults,
    long stormNanos) {
  /** In narrow clusters, old replicas occupy the servers that a repair needs. */
  private static final List<Integer> SERVERS = List.of(3, 3, 4, 4, 4, 5, 5, 6);

  private static final int PARITY = 2;

  /** Twice the usual share of the TTL, because idle heartbeats are the main cost of a run. */
  private static final long HEARTBEAT_NANOS = 200 * MILLI;

  /** A disk stays out of service for this long. */
  private static final long DISK_RETURN_NANOS = 10 * SECOND;

  static StormPlan draw(Random random) {
    int servers = SERVERS.get(random.nextInt(SERVERS.size()));
    List<Fault> faults = drawFaults(random);
    boolean disksReturn = faults.contains(Fault.DISK_OUT) && random.nextBoolean();
    return new StormPlan(
        random.nextInt(5) == 0 ? 3 : 1,
        servers,
        servers * random.nextInt(3) / 2,
        random.nextInt(3) == 0 ? 2 : 3,
        random.nextInt(3) == 0 ? Durability.REPLICATED : Durability.SYNCED,
        servers >= 4 && random.nextInt(4) > 0
            ? Optional.of(new ErasureScheme(random.nextInt(2, servers - 1), PARITY))
            : Optional.empty(),
        random.nextBoolean() ? MILLI / 2 : 10 * MILLI,
        random.nextInt(4) == 0 ? 50 * MILLI : 2 * MILLI,
        new RepairDelays(
            random.nextInt(3) * SECOND / 2, SECOND, random.nextInt(3) == 0 ? SECOND : 30 * SECOND),
        random.nextInt(3) == 0 ? Optional.of(drawSituation(random)) : Optional.empty(),
        faults,
        random.nextInt(150, 700) * MILLI,
        random.nextInt(3) * 6,
        random.nextInt(4, 10) * SECOND + (disksReturn ? DISK_RETURN_NANOS : 0));
  }

  /** The first has the most variants. */
  private static Situation drawSituation(Random random) {
    List<Situation> all = List.of(Situation.values());
    return random.nextInt(3) == 0 ? all.getFirst() : all.get(random.nextInt(all.size()));
  }

  private static List<Fault> drawFaults(Random random) {
    List<Fault> faults = new ArrayList<>(List.of(Fault.KILL));
    for (Fault fault : Fault.values()) {
      if (random.nextInt(5) < 2) {
        faults.addAll(Collections.nCopies(random.nextInt(4) == 0 ? 4 : 1, fault));
      }
    }
    return List.copyOf(faults);
  }

  /** The fewest servers on which all files can have their full redundancy. */
  int neededServers() {
    // A drain does not end if it would take a file below three replicas.
    int replicas = faults.contains(Fault.REPLICATION) ? 3 : replication;
    return Math.max(replicas, scheme.map(ErasureScheme::width).orElse(0));
  }

  /** The only use of its faults is to tell the rules that a read may find corruption. */
  Swarm swarm() {
    return new Swarm(
        servers,
        /* clients= */ 3,
        replication,
        durability,
        /* ttlNanos= */ SECOND,
        /* clientTtlNanos= */ 2 * SECOND,
        /* loadNanos= */ 0,
        Set.of(Swarm.Fault.BIT_FLIP),
        /* everyNanos= */ 0,
        /* loss= */ 0,
        /* doubling= */ 0,
        wireNanos,
        logNanos,
        /* maxRecordBytes= */ 0,
        /* writesOn= */ true,
        /* clocksInBound= */ true,
        /* powerCuts= */ 0,
        /* scrubs= */ true,
        /* files= */ 0,
        /* readsOneIn= */ 0,
        /* lingers= */ false,
        /* clocksOpposed= */ false,
        HEARTBEAT_NANOS,
        LeaseTerms.ofTtl(SECOND).driftPpm());
  }
}
