package io.leasefs.master.term;

import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.master.log.OperationLog;
import io.leasefs.server.events.EventSink;

/** Everything that differs between a real master and a simulated one. */
public record Environment(
    ControlSettings settings,
    MasterClock clock,
    Scheduler scheduler,
    OperationLog log,
    StateReads state,
    RandomSource random,
    EventSink events,
    Heap heap) {}
