package io.leasefs.server.events;

import io.leasefs.common.lease.LeaseHistory;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs one line for each failover and hand-over. Called under the lock of its {@link EventLog}. */
public final class ReassignmentLog implements Consumer<ClusterEvent> {
  private static final Logger logger = LoggerFactory.getLogger(ReassignmentLog.class);

  private final LeaseHistory history = new LeaseHistory();

  /** Earlier runs' events identify the current lease holders; they are not logged again. */
  public ReassignmentLog(List<ClusterEvent> earlier) {
    earlier.forEach(history::add);
  }

  @Override
  public void accept(ClusterEvent event) {
    line(event).ifPresent(logger::info);
  }

  Optional<String> line(ClusterEvent event) {
    return history.add(event).map(outage -> describe(outage, event));
  }

  private static String describe(LeaseHistory.Outage outage, ClusterEvent end) {
    LeaseHistory.Tenure before = outage.before();
    String outcome =
        end.kind() == EventKind.CHUNK_SEALED
            ? "lease of " + before.holder() + " ended, writes continue in a new chunk"
            : "lease moved from " + before.holder() + " to " + end.subject().orElseThrow();
    return String.format(
        Locale.ROOT,
        "chunk %s: %s (%s, version %d, %.2f s without a primary)",
        before.chunk(),
        outcome,
        before.lostMillis().isPresent() ? before.holder() + " failed" : "hand-over",
        end.version(),
        outage.millis() / 1000.0);
  }
}
