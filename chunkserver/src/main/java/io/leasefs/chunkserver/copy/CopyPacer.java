package io.leasefs.chunkserver.copy;

import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Frame;

/**
 * Decides when the next step of a copy may start. All steps but urgent ones share the rate.
 *
 * <p>The capacity of links and disks is unknown, so copies of low priority give way by time. Their
 * steps run in rounds, and each round is followed by a pause of {@value #PAUSE_FACTOR} times its
 * duration.
 *
 * <p>No I/O and no clock. Not thread-safe.
 */
final class CopyPacer {
  private static final int PAUSE_FACTOR = 3;
  private static final long MAX_PAUSE_NANOS = 10_000_000_000L;
  private static final long ROUND_BYTES = 1 << 20;
  private static final long MAX_STEP_BYTES = 8 << 20;
  private static final int STEPS_PER_SECOND = 16;

  /** A step that has started. */
  record Step(Copies.Priority priority, long bytes) {}

  private long bytesPerSecond = Copies.Rate.DEFAULT.bytesPerSecond();

  /** How far copies are ahead of the rate. A little credit makes up for late timers. */
  private double aheadBytes;

  private long updatedAt;

  private int roundSteps;
  private long roundBytes;
  private long roundBegun;
  private long pausedUntil;

  CopyPacer(long now) {
    updatedAt = now;
    pausedUntil = now;
  }

  void setRate(long newBytesPerSecond, long now) {
    update(now);
    bytesPerSecond = newBytesPerSecond;
  }

  /** The size of a step, in whole blocks. */
  long stepBytes(Copies.Priority priority) {
    long bytes = bytesPerSecond / STEPS_PER_SECOND / Frame.PIECE * Frame.PIECE;
    return switch (priority) {
      case URGENT -> MAX_STEP_BYTES;
      case NORMAL -> Math.clamp(bytes, Frame.PIECE, MAX_STEP_BYTES);
      case LOW -> Math.clamp(bytes, Frame.PIECE, ROUND_BYTES);
    };
  }

  /** The time until a step may start; {@code Long.MAX_VALUE} if another has to end first. */
  long delayNanos(Copies.Priority priority, long now) {
    update(now);
    long forRate = (long) (Math.max(0, aheadBytes) * 1e9 / bytesPerSecond);
    return switch (priority) {
      case URGENT -> 0;
      case NORMAL -> forRate;
      case LOW -> roundBytes >= ROUND_BYTES ? Long.MAX_VALUE : Math.max(forRate, pausedUntil - now);
    };
  }

  Step start(Copies.Priority priority, long expectedBytes, long now) {
    charge(priority, expectedBytes, now);
    if (priority == Copies.Priority.LOW) {
      if (roundSteps++ == 0) {
        roundBegun = now;
      }
      roundBytes += expectedBytes;
    }
    return new Step(priority, expectedBytes);
  }

  void end(Step step, long actualBytes, long now) {
    charge(step.priority, actualBytes - step.bytes, now);
    if (step.priority != Copies.Priority.LOW) {
      return;
    }
    // A round that moved nothing has waited for a failed source, and needs no pause.
    roundBytes += actualBytes - step.bytes;
    if (--roundSteps == 0 && roundBytes > 0) {
      roundBytes = 0;
      pausedUntil = now + Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * (now - roundBegun));
    }
  }

  private void charge(Copies.Priority priority, long bytes, long now) {
    update(now);
    if (priority != Copies.Priority.URGENT) {
      aheadBytes += (double) bytes;
    }
  }

  private void update(long now) {
    double earned = (now - updatedAt) / 1e9 * bytesPerSecond;
    aheadBytes = Math.max(aheadBytes - earned, -(double) bytesPerSecond / STEPS_PER_SECOND);
    updatedAt = now;
  }
}
