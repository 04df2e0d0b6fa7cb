package io.leasefs.simulator.mirror;

import io.leasefs.common.model.Durability;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.runtime.Swarm.Fault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What a seed draws for its mirror.
 *
 * @param maxLag zero for no site lease
 * @param services how many mirrors run at once, of which all but one should wait
 */
record MirrorPlan(Duration interval, Duration maxLag, int services, List<Step> steps) {
  static final long MILLI = 1_000_000;
  static final long SECOND = 1_000 * MILLI;

  /** None of these loses data that a chunkserver has acknowledged. */
  private static final List<Fault> SITE_FAULTS =
      List.of(
          Fault.KILL_CHUNKSERVER,
          Fault.KILL_MASTER,
          Fault.STEP_DOWN,
          Fault.FREEZE,
          Fault.SUSPEND,
          Fault.PAUSE_INSIDE,
          Fault.WALL_STEP,
          Fault.CUT,
          Fault.ISOLATE,
          Fault.SPLIT,
          Fault.CLOG,
          Fault.SLOW,
          Fault.DISK_FULL,
          Fault.GRANT_HELD,
          Fault.FRAME_LATE,
          Fault.AT_DECISION);

  /** What the operator does. */
  enum Step {
    SWITCH,
    /** Promotes the standby while the source is cut off, and later reconnects it. */
    DISASTER,
    /** The same, in the middle of a switch. */
    DISASTER_IN_SWITCH,
    /** Promotes the standby while the mirror reaches both sites. */
    PROMOTE,
    /** Restarts the mirror with a longer or shorter site lease, or with none. */
    CHANGE_LEASE,
    /** Empties the standby's disks, and waits for its files or else tries to switch to it. */
    WIPE_STANDBY,
    /** Empties the source's disks and promotes the standby. Then does as above with the former. */
    WIPE_SOURCE
  }

  private static final List<Step> WIPES = List.of(Step.WIPE_STANDBY, Step.WIPE_SOURCE);

  /** With {@code wipes}, one of the steps empties the disks of a site. */
  static MirrorPlan draw(Random random, long ttlNanos, int maxSteps, boolean wipes) {
    List<Step> others = Stream.of(Step.values()).filter(step -> !WIPES.contains(step)).toList();
    List<Step> steps = new ArrayList<>();
    for (int i = random.nextInt(maxSteps); i >= 0; i--) {
      steps.add(others.get(random.nextInt(others.size())));
    }
    if (wipes) {
      steps.set(random.nextInt(steps.size()), WIPES.get(random.nextInt(WIPES.size())));
    }
    return new MirrorPlan(
        Duration.ofNanos(random.nextLong(ttlNanos / 3, 3 * ttlNanos / 2)),
        drawMaxLag(random, ttlNanos),
        1 + random.nextInt(2),
        steps);
  }

  static Duration drawMaxLag(Random random, long ttlNanos) {
    return Duration.ofNanos(
        random.nextInt(4) == 0 ? 0 : random.nextLong(3 * ttlNanos, 6 * ttlNanos));
  }

  /** Draws a small cluster without clients of its own. Both sites assume the same clock drift. */
  static Swarm drawSite(Random random, long ttlNanos, long driftPpm, boolean scrubs) {
    Set<Fault> faults = EnumSet.of(Fault.RESET);
    SITE_FAULTS.stream().filter(_ -> random.nextInt(3) == 0).forEach(faults::add);
    return new Swarm(
        /* chunkServers= */ 3,
        /* clients= */ 0,
        /* replication= */ 2 + random.nextInt(2),
        Durability.REPLICATED,
        ttlNanos,
        /* clientTtlNanos= */ 5 * SECOND,
        /* loadNanos= */ 0,
        faults,
        /* everyNanos= */ random.nextLong(ttlNanos, 5 * ttlNanos),
        /* loss= */ random.nextInt(4) == 0 ? 0.002 : 0,
        /* doubling= */ random.nextBoolean() ? 0.03 : 0,
        /* wireNanos= */ random.nextBoolean() ? MILLI / 2 : random.nextInt(1, 8) * MILLI,
        /* slowLogNanos= */ 2 * MILLI,
        /* maxRecordBytes= */ 0,
        /* writesOn= */ random.nextBoolean(),
        /* clocksInBound= */ true,
        /* powerCuts= */ 0,
        scrubs,
        /* files= */ 0,
        /* readsOneIn= */ 1,
        /* lingers= */ random.nextBoolean(),
        /* clocksOpposed= */ false,
        /* heartbeatNanos= */ ttlNanos / 6,
        driftPpm);
  }
}
