package io.leasefs.simulator.log;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Connects one master's log to the rest of the simulation.
 *
 * @param proposals sees each proposal but barriers, from within the proposing task
 * @param roles sees each role change before a listener of the master does
 */
public record LogWatcher(
    Consumer<Operation> proposals,
    OperationLog.RoleListener roles,
    Supplier<Map<ServerId, Long>> peerClocks,
    Supplier<Map<ServerId, Long>> lastPeerClocks) {}
