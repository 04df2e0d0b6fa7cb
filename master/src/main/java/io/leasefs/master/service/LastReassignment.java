package io.leasefs.master.service;

import io.leasefs.common.lease.LeaseHistory;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.server.events.EventLog;
import java.util.Optional;

/** Finds the most recent change that gave a chunk a different primary. Reads each event once. */
final class LastReassignment {
  private final EventLog events;
  private final LeaseHistory history = new LeaseHistory();
  private long seen;
  private Optional<ClusterEvent> last = Optional.empty();

  LastReassignment(EventLog events) {
    this.events = events;
  }

  synchronized Optional<ClusterEvent> find() {
    for (ClusterEvent event : events.after(seen, Integer.MAX_VALUE)) {
      seen = event.number();
      history.add(event);
      if (event.kind() == EventKind.CHANGE_ACTIVATED
          && !history
              .holderBefore(event.chunk().orElseThrow(), event.version())
              .equals(event.subject())) {
        last = Optional.of(event);
      }
    }
    return last;
  }
}
