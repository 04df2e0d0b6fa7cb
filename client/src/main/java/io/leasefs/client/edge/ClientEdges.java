package io.leasefs.client.edge;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.Locality;

/** The client's external dependencies, which the simulator replaces. */
public record ClientEdges(
    Clock clock,
    Scheduler scheduler,
    RandomSource random,
    Network network,
    Locality locality,
    MemoryShare memory) {
  public ClientEdges(
      Clock clock, Scheduler scheduler, RandomSource random, Network network, Locality locality) {
    this(clock, scheduler, random, network, locality, MemoryShare.FULL);
  }

  public ClientEdges(Clock clock, Scheduler scheduler, RandomSource random, Network network) {
    this(clock, scheduler, random, network, Locality.UNKNOWN);
  }
}
