package io.leasefs.simulator.workload;

import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;

/** What a run knows about its versioned buckets. It outlasts the clients that changed them. */
public final class Buckets {
  private static final String PREFIX = "/bucket-";

  /** An ordinary directory, for the other ends of renames and hard links. */
  static final FilePath OUTSIDE = new FilePath("/beside-buckets");

  final List<ModeledBucket> modeled = new ArrayList<>();
  final ObjectLockRules locks;

  public Buckets(EventLoop loop, SimulatedWorld world) {
    this.locks = new ObjectLockRules(loop, world.swarm().clocksInBound());
    world.checks().observe(locks);
  }

  static FilePath path(String name) {
    return new FilePath(PREFIX + name);
  }

  /** Whether this is a bucket, or is in one. */
  static boolean contain(FilePath path) {
    return path.text().startsWith(PREFIX);
  }
}
