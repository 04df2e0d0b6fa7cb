package io.leasefs.master.term;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.Feature;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.clock.LockClock;
import java.util.Optional;

/**
 * Continues the {@link LockClock} from its last logged reading, for one term. It never reads the
 * wall clock. What it has not logged when the term ends is lost, which only makes locks, trash
 * entries and snapshots last longer. Control loop only.
 */
public final class ElapsedTimer {
  private static final long LOCK_INTERVAL_MILLIS = 10_000;
  private static final long EXPIRY_INTERVAL_MILLIS = 60_000;

  /** Expiry needs this many readings within the time for which something is kept. */
  private static final int READINGS_PER_RETENTION = 20;

  private static final long MILLION = 1_000_000;

  /** A longer time between two ticks is a pause, or else a jump of the monotonic clock. */
  private static final long MAX_STEP_NANOS = 5_000_000_000L;

  private final long driftPpm;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private boolean counting;
  private long firstMillis;
  private long readingNanos;
  private long lastTickNanos;
  private long expiryIntervalMillis = EXPIRY_INTERVAL_MILLIS;
  private boolean proposing;

  public ElapsedTimer(TermContext context, Proposer log) {
    this.driftPpm = context.settings().terms().driftPpm();
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
  }

  /** Called once a second. It logs nothing while nothing is locked and nothing can expire. */
  public void tick() {
    metadata
        .read(this::read)
        .ifPresent(reading -> {
          proposing = true;
          log.propose(reading, (_, _) -> proposing = false);
        });
  }

  /**
   * The highest ordinal since which the cluster has certainly run for this long, or -1. Below the
   * feature level for that, only the time of day decides, and this is the largest long.
   */
  public long lastOrdinalOlderThan(StateView view, long retentionMillis) {
    if (!view.featureLevel().has(Feature.ELAPSED_EXPIRY)) {
      return Long.MAX_VALUE;
    }
    expiryIntervalMillis = Math.min(expiryIntervalMillis, retentionMillis / READINGS_PER_RETENTION);
    return view.lockClock().lastOrdinalAt(readingNanos / MILLION - retentionMillis);
  }

  private Optional<Operation> read(StateView view) {
    LockClock locks = view.lockClock();
    boolean expires =
        view.featureLevel().has(Feature.ELAPSED_EXPIRY)
            && (view.trashCount() > 0 || view.snapshots().schedules().count() > 0);
    if (!counting && locks.isIdle() && !expires) {
      return Optional.empty();
    }
    long now = clock.nanos();
    if (counting) {
      long step = Math.clamp(now - lastTickNanos, 0, MAX_STEP_NANOS);
      // Assume that this clock runs as fast as the leases allow.
      readingNanos += step * MILLION / (MILLION + driftPpm);
    } else {
      firstMillis = locks.millis();
      readingNanos = firstMillis * MILLION;
      counting = true;
    }
    lastTickNanos = now;
    long millis = readingNanos / MILLION;
    long unlogged = millis - locks.millis();
    boolean forLocks =
        !locks.isIdle() && (locks.awaits(millis) || unlogged >= LOCK_INTERVAL_MILLIS);
    // A young term logs more often, so that the clock advances even if all terms are short.
    boolean forExpiry =
        expires && unlogged >= Math.min(expiryIntervalMillis, (millis - firstMillis) / 3);
    return (forLocks || forExpiry) && !proposing
        ? Optional.of(new Operation.AdvanceLockClock(term.number(), millis, view.lastApplied()))
        : Optional.empty();
  }
}
