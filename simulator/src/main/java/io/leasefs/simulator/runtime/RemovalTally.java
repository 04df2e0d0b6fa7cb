package io.leasefs.simulator.runtime;

import io.leasefs.chunkserver.volume.DeletionReason;
import io.leasefs.master.gc.RemovalReason;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the runs that reach each reason for removing a replica. A rule cannot find a fault in a
 * removal that never happens.
 */
public final class RemovalTally {
  /** So many storm runs reach even the rarest reason about ten times or more. */
  static final long LONG_RANGE = 10_000;

  /** It needs a thread that pauses between two statements, and storms pause no task. */
  private static final String OUT_OF_REACH = DeletionReason.ORDERED_DURING_COPY.label();

  private final Map<String, Long> reaching = new LinkedHashMap<>();
  private long runs;

  public RemovalTally() {
    RemovalReason.labels().forEach(reason -> reaching.put(reason, 0L));
    DeletionReason.labels().forEach(reason -> reaching.put(reason, 0L));
  }

  /** Adds one run. */
  public void add(Coverage run) {
    runs++;
    run.removed().keySet().forEach(reason -> reaching.merge(reason, 1L, Long::sum));
  }

  /** For every reason, the number of runs that reached it. */
  public Map<String, Long> runsReaching() {
    return Collections.unmodifiableMap(reaching);
  }

  /** The reasons that no run has reached, if there were enough runs to expect all of them. */
  public List<String> missed() {
    return runs < LONG_RANGE
        ? List.of()
        : reaching.keySet().stream()
            .filter(
                reason -> reaching.getOrDefault(reason, 0L) == 0 && !reason.equals(OUT_OF_REACH))
            .toList();
  }
}
