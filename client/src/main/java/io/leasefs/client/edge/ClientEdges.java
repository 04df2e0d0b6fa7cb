package io.leasefs.client.edge;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.Locality;
import java.util.concurrent.CompletableFuture;

/** The client's external dependencies, which the simulator replaces, and its meter. */
public record ClientEdges(
    Clock clock,
    Scheduler scheduler,
    RandomSource random,
    Network network,
    Locality locality,
    MemoryShare memory,
    ActivityMeter activity) {

  public ClientEdges(
      Clock clock, Scheduler scheduler, RandomSource random, Network network, Locality locality) {
    this(clock, scheduler, random, network, locality, MemoryShare.FULL, new ActivityMeter(clock));
  }

  public ClientEdges(Clock clock, Scheduler scheduler, RandomSource random, Network network) {
    this(clock, scheduler, random, network, Locality.UNKNOWN);
  }

  /** Completes after this time, on the scheduler's thread. */
  public CompletableFuture<Void> pause(long nanos) {
    CompletableFuture<Void> over = new CompletableFuture<>();
    scheduler.after(nanos, () -> over.complete(null));
    return over;
  }
}
