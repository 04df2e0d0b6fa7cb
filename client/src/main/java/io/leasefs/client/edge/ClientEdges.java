package io.leasefs.client.edge;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.edge.Scheduler;

/** The client's external dependencies, which the simulator replaces. */
public record ClientEdges(Clock clock, Scheduler scheduler, RandomSource random, Network network) {}
