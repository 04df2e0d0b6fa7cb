package io.leasefs.simulator.mirror;

import java.util.Random;

/**
 * What a run of only the mirror adds to the faults that a mirror meets in any run.
 *
 * @param corrupts whether all replicas of some chunks are corrupted, at either site
 * @param wipes whether all disks of a site are replaced by empty ones
 * @param protects whether the first standby has quotas and locked schedules
 */
public record Hazards(boolean corrupts, boolean wipes, boolean protects) {
  public static Hazards draw(Random random) {
    return new Hazards(random.nextBoolean(), random.nextBoolean(), random.nextInt(3) == 0);
  }
}
