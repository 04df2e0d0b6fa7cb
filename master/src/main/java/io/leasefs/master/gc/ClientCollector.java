package io.leasefs.master.gc;

import io.leasefs.master.log.Operation.ForgetClients;
import io.leasefs.master.state.ClientEntry;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.LeaderContext;
import java.util.ArrayDeque;

/**
 * Forgets clients, and the results kept for their retries, ten minutes after their session ends.
 */
public final class ClientCollector {
  private static final long RETENTION_NANOS = 600_000_000_000L;
  private static final long INTERVAL_NANOS = 10_000_000_000L;

  /** The log had reached this ordinal at this time. */
  private record Mark(long ordinal, long nanos) {}

  private final ArrayDeque<Mark> marks = new ArrayDeque<>();
  private final LeaderContext context;

  public ClientCollector(LeaderContext context) {
    this.context = context;
  }

  /** Called once a second. */
  public void tick(long now) {
    if (marks.isEmpty() || now - marks.getLast().nanos() >= INTERVAL_NANOS) {
      marks.add(new Mark(context.read(StateView::lastApplied), context.clock.nanos()));
    }
    if (now - marks.getFirst().nanos() >= RETENTION_NANOS) {
      long ordinal = marks.removeFirst().ordinal();
      context.read(StateView::endedClients).stream()
          .mapToLong(ClientEntry::endedAt)
          .filter(ended -> ended <= ordinal)
          .max()
          .ifPresent(
              through ->
                  context.propose(new ForgetClients(context.role().term(), through), (_, _) -> {}));
    }
  }
}
