package io.leasefs.simulator.liveness;

import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.Driver;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/**
 * What a seed draws for a {@link LivenessRun}.
 *
 * @param racks one letter for each chunkserver
 * @param secondDisks how many chunkservers have two disks
 */
record LivenessPlan(
    int masters,
    String racks,
    int secondDisks,
    Durability durability,
    Optional<ErasureScheme> scheme,
    SnapshotSchedule schedule,
    List<Step> steps) {
  static final int REPLICATION = 3;

  private static final List<String> RACKS =
      List.of(
          "aaa", "aab", "abc", "aaaa", "aaab", "aabb", "abcd", "aaaaa", "aaabb", "aabbc", "aaaabb",
          "aabbcc", "aaabbbc");
  private static final Set<Step> AT_MOST_ONCE =
      Set.of(Step.LOST_MASTER, Step.WRONG_CLOCK, Step.FREQUENT_ELECTIONS, Step.STORAGE_PAUSE);
  private static final long SNAPSHOT_INTERVAL_MILLIS = 20_000;

  static LivenessPlan draw(Random random) {
    String racks = RACKS.get(random.nextInt(RACKS.size()));
    List<Step> steps = new ArrayList<>();
    for (int count = random.nextInt(2, 4); steps.size() < count; ) {
      Step step = List.of(Step.values()).get(random.nextInt(Step.values().length));
      if (!AT_MOST_ONCE.contains(step) || !steps.contains(step)) {
        steps.add(step);
      }
    }
    return new LivenessPlan(
        steps.contains(Step.LOST_MASTER) || random.nextInt(4) == 0 ? 3 : 1,
        racks,
        random.nextInt(3),
        random.nextBoolean() ? Durability.REPLICATED : Durability.SYNCED,
        racks.length() >= 4 && random.nextBoolean()
            ? Optional.of(new ErasureScheme(2, 2))
            : Optional.empty(),
        new SnapshotSchedule(
            SNAPSHOT_INTERVAL_MILLIS, random.nextInt(4, 8) * SNAPSHOT_INTERVAL_MILLIS),
        List.copyOf(steps));
  }

  /** Whether the last server is alone on a third rack, beside two larger ones. */
  boolean hasSmallRack() {
    return racks.endsWith("bbc");
  }

  /** Default settings. */
  Swarm swarm() {
    return Swarm.withoutRandomFaults(
        racks.length(),
        /* clients= */ 3,
        REPLICATION,
        durability,
        /* ttlNanos= */ 10 * Driver.SECOND,
        ControlSettings.CLIENT_TTL_NANOS,
        /* wireNanos= */ Driver.MILLI / 2,
        /* writesOn= */ true);
  }
}
