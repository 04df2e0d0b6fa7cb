package io.leasefs.simulator.rules;

import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import java.util.function.LongSupplier;

/**
 * Measures how long snapshots of the root have spent logging their slices. All writers wait for
 * that, and it grows with the number of files, so the bound of I19 does not include it. A copy that
 * stalls earns no time, and one that is dropped loses what it had earned.
 */
public final class SliceTime implements Checks.LogObserver {
  private static final long NONE = -1;

  private final LongSupplier now;
  private final long maxSliceNanos;
  private long finishedNanos;
  private long runningNanos;
  private long lastSliceNanos = NONE;

  /**
   * @param maxSliceNanos the longest that a healthy log takes to commit an entry
   */
  public SliceTime(LongSupplier now, long maxSliceNanos) {
    this.now = now;
    this.maxSliceNanos = maxSliceNanos;
  }

  /** The time since the last {@link #reset}. */
  public long nanos() {
    return finishedNanos + runningNanos;
  }

  public void reset() {
    finishedNanos = 0;
    runningNanos = 0;
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (!result.isApplied()) {
      return;
    }
    switch (operation) {
      case Operation.StageCopy(Operation.CopyTree copy) when isOfRoot(copy) -> slice(result);
      case Operation.CopyTree copy when isOfRoot(copy) -> end(runningNanos);
      case Operation.DropStagedCopy _ -> end(0);
      default -> {}
    }
  }

  private static boolean isOfRoot(Operation.CopyTree copy) {
    return copy.source().equals(FilePath.ROOT);
  }

  private void slice(OperationResult result) {
    if (result instanceof OperationResult.Applied(OperationResult.Counted(long copied))
        && copied > 0) {
      if (lastSliceNanos != NONE) {
        runningNanos += Math.min(maxSliceNanos, now.getAsLong() - lastSliceNanos);
      }
      lastSliceNanos = now.getAsLong();
    }
  }

  private void end(long earnedNanos) {
    finishedNanos += earnedNanos;
    runningNanos = 0;
    lastSliceNanos = NONE;
  }
}
