package io.leasefs.master.term;

import io.leasefs.common.edge.Clock;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.server.events.EventSink;

/**
 * The parts of a leader that nearly every component uses. None of them can change the log or send a
 * command. Whatever can, such as the {@link Proposer} or the {@link Outbox}, is a constructor
 * argument of its own, so that a constructor shows what its class is able to do.
 */
public record TermContext(
    ControlSettings settings,
    Clock clock,
    Term term,
    StateReads metadata,
    TermTasks tasks,
    EventSink events,
    ServerView servers,
    ReplicaMap replicas) {}
