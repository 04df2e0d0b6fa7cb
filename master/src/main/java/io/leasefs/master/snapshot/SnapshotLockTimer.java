package io.leasefs.master.snapshot;

import io.leasefs.common.edge.Clock;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.namespace.LockClock;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import java.util.Optional;

/**
 * Continues the {@link LockClock} from its last logged reading, for one term. It never reads the
 * wall clock. What it has not logged when the term ends is lost, which only makes the locks last
 * longer. Control loop only.
 */
public final class SnapshotLockTimer {
  private static final long LOG_INTERVAL_MILLIS = 10_000;
  private static final long MILLION = 1_000_000;

  /** A longer time between two ticks is a pause, or else a jump of the monotonic clock. */
  private static final long MAX_STEP_NANOS = 5_000_000_000L;

  private final long driftPpm;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private boolean counting;
  private long readingNanos;
  private long lastTickNanos;
  private boolean proposing;

  public SnapshotLockTimer(TermContext context, Proposer log) {
    this.driftPpm = context.settings().terms().driftPpm();
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
  }

  /** Called once a second. It logs nothing while nothing is locked. */
  public void tick() {
    metadata
        .read(this::read)
        .ifPresent(reading -> {
          proposing = true;
          log.propose(reading, (_, _) -> proposing = false);
        });
  }

  private Optional<Operation> read(StateView view) {
    LockClock locks = view.lockClock();
    if (!counting && locks.isIdle()) {
      return Optional.empty();
    }
    long now = clock.nanos();
    if (counting) {
      long step = Math.clamp(now - lastTickNanos, 0, MAX_STEP_NANOS);
      // Assume that this clock runs as fast as the leases allow.
      readingNanos += step * MILLION / (MILLION + driftPpm);
    } else {
      readingNanos = locks.millis() * MILLION;
      counting = true;
    }
    lastTickNanos = now;
    long millis = readingNanos / MILLION;
    boolean due = locks.awaits(millis) || millis - locks.millis() >= LOG_INTERVAL_MILLIS;
    return due && !proposing && !locks.isIdle()
        ? Optional.of(new Operation.AdvanceLockClock(term.number(), millis, view.lastApplied()))
        : Optional.empty();
  }
}
