package io.leasefs.master.gc;

import io.leasefs.master.log.Operation.LimitChanges;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.changes.ChangeLog;
import io.leasefs.master.term.Heap;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;

/**
 * Fits the logged limit on the records of changes to the leader's heap. A limit that is far from
 * reached stays as it is. Control loop only.
 */
final class ChangeLimiter {
  /** The records may take one part in this many of the heap. */
  private static final int HEAP_SHARE = 16;

  /** Even a crowded heap keeps the last few thousand records. */
  private static final long MIN_BYTES = 1 << 20;

  /** The most that one log entry evicts. */
  private static final long STEP_BYTES = 16 << 20;

  private final StateReads metadata;
  private final Proposer log;
  private final Heap heap;
  private boolean inFlight;

  ChangeLimiter(StateReads metadata, Proposer log, Heap heap) {
    this.metadata = metadata;
    this.log = log;
    this.heap = heap;
  }

  /** Called once a second. */
  void tick() {
    ChangeLog.Size size = metadata.read(StateView::changeLogSize);
    if (inFlight || size.neededBytes() < MIN_BYTES / 2) {
      return;
    }
    // Records are small, so they go only if evicting all expendable trash would not be enough.
    boolean crowded = heap.maxExpendable(metadata.read(view -> view.evictions().count()) + 1) == 0;
    long limit = nextLimit(size, Runtime.getRuntime().maxMemory(), crowded);
    if (limit != size.limitBytes()) {
      inFlight = true;
      log.propose(new LimitChanges(limit), (_, _) -> inFlight = false);
    }
  }

  static long nextLimit(ChangeLog.Size size, long heapBytes, boolean crowded) {
    long needed = size.neededBytes();
    long allowed = Math.max(MIN_BYTES, crowded ? needed / 2 : heapBytes / HEAP_SHARE);
    if (needed > allowed) {
      return Math.max(allowed, needed - STEP_BYTES);
    }
    return !crowded && needed > size.limitBytes() / 4 ? allowed : size.limitBytes();
  }
}
