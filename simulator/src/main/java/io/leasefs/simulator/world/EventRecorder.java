package io.leasefs.simulator.world;

import static java.util.Objects.requireNonNull;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.events.EventLog;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;

/** Feeds the events that servers record into the run's digest, trace and checks. */
final class EventRecorder {
  private static final String GATE = "I29.gate";
  private static final int EVENTS_KEPT = 1_000;

  private final EventLoop loop;
  private final Checks checks;

  EventRecorder(EventLoop loop, Checks checks) {
    this.loop = loop;
    this.checks = checks;
  }

  /** Creates the event log of a server's process. */
  EventLog newLog(ServerId server, SimulatedProcess process) {
    EventLog log =
        new EventLog(
            server, process.host()::monotonicNanos, process::wallMillis, EVENTS_KEPT, this::noted);
    log.onRemoval((reason, admitted) -> decided(server, reason, admitted));
    return log;
  }

  /** A gate keeps the replica, but the component that asked for its removal is at fault. */
  private void decided(ServerId server, String reason, boolean admitted) {
    loop.removed(reason);
    loop.evaluated(GATE);
    checks.removals.decided(reason);
    if (!admitted) {
      loop.violated(GATE, server + " has refused a removal for the reason " + reason);
    }
  }

  /** Adds an event to the digest and the trace. Renewals are too frequent to trace. */
  private void noted(ClusterEvent event) {
    loop.mix(event.kind().name().hashCode());
    loop.mix(event.monotonicNanos());
    if (event.kind() == EventKind.HOLDER_RENEWED) {
      return;
    }
    loop.mix(event.chunk().map(ChunkHandle::value).orElse(0L));
    loop.mix(event.version());
    checks.load.recorded(event);
    if (event.kind() == EventKind.MASTER_READY) {
      checks.sessions.leads(
          event.recorder(), Long.parseLong(requireNonNull(event.fields().get("term"))));
    }
    loop.remember(() ->
        event.recorder()
            + " says "
            + event.kind()
            + event.subject().map(subject -> " " + subject).orElse("")
            + event.chunk().map(chunk -> " chunk " + chunk).orElse("")
            + (event.version() == 0 ? "" : " version " + event.version())
            + " "
            + event.fields());
  }
}
