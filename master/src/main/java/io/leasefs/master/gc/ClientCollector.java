package io.leasefs.master.gc;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.log.Operation.ForgetClients;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.session.ClientEntry;
import io.leasefs.master.term.HeapGuard;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import java.util.ArrayDeque;

/**
 * Bounds the client ids that the master remembers. A client, with the results kept for its retries,
 * is forgotten ten minutes after its session ends, or after one minute while more than half of the
 * allowed ids are in use.
 */
public final class ClientCollector {
  private static final long RETENTION_NANOS = 600_000_000_000L;
  private static final long SHORT_RETENTION_NANOS = 60_000_000_000L;
  private static final int MAX_CLIENTS = 200_000;

  /** Not zero, because making room takes a client that deletes files. */
  private static final int MAX_CLIENTS_IN_FULL_HEAP = 10_000;

  private static final long INTERVAL_NANOS = 10_000_000_000L;

  /** The log had reached this ordinal at this time. */
  private record Mark(long ordinal, long nanos) {}

  private final ArrayDeque<Mark> marks = new ArrayDeque<>();
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final HeapGuard heap;

  public ClientCollector(TermContext context, Proposer log, HeapGuard heap) {
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.heap = heap;
  }

  /** Throws BUSY if no further client id may be admitted. */
  public static void requireRoom(StateReads metadata, HeapGuard heap) {
    int count = metadata.read(StateView::clientCount);
    if (count >= limit(heap)) {
      throw new LeaseFsException(
          ErrorCode.BUSY,
          "the master has reached its limit with " + count + " recent clients",
          "try again in a minute, and share one client between threads");
    }
  }

  private static int limit(HeapGuard heap) {
    return heap.isNearlyFull() ? MAX_CLIENTS_IN_FULL_HEAP : MAX_CLIENTS;
  }

  /** Called once a second. */
  public void tick(long now) {
    if (marks.isEmpty() || now - marks.getLast().nanos() >= INTERVAL_NANOS) {
      marks.add(new Mark(metadata.read(StateView::lastApplied), clock.nanos()));
    }
    boolean crowded = metadata.read(StateView::clientCount) > limit(heap) / 2;
    long retention = crowded ? SHORT_RETENTION_NANOS : RETENTION_NANOS;
    Mark expired = null;
    while (!marks.isEmpty() && now - marks.getFirst().nanos() >= retention) {
      expired = marks.removeFirst();
    }
    if (expired != null) {
      long ordinal = expired.ordinal();
      metadata.read(StateView::endedClients).stream()
          .mapToLong(ClientEntry::endedAt)
          .filter(ended -> ended <= ordinal)
          .max()
          .ifPresent(
              through -> log.propose(new ForgetClients(term.number(), through), (_, _) -> {}));
    }
  }
}
