package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;

import io.leasefs.common.api.Frame;
import io.leasefs.common.model.DataRange;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Limits the rate of a job's file data, and how much of it is in memory. */
final class Throttle {
  private static final int MAX_BUFFERED_BYTES = 16 << 20;
  private static final int MIN_PIECE_BYTES = 4 << 10;
  private static final int MIN_PIECES_PER_SECOND = 10;

  private final Steps steps;
  private final Permits buffered;
  private final long bytesPerSecond;
  private long paidUntilNanos;

  /** A rate of 0 is unlimited. */
  Throttle(Steps steps, long bytesPerSecond) {
    this.steps = steps;
    this.buffered = new Permits(steps, MAX_BUFFERED_BYTES);
    this.bytesPerSecond = bytesPerSecond;
    this.paidUntilNanos = steps.nowNanos();
  }

  /** The size of reads and writes, which is smaller at a low rate to avoid bursts. */
  int pieceBytes() {
    long wanted = bytesPerSecond == 0 ? Long.MAX_VALUE : bytesPerSecond / MIN_PIECES_PER_SECOND;
    return Integer.highestOneBit(Math.clamp(wanted, MIN_PIECE_BYTES, Frame.MAX_PAYLOAD));
  }

  /** Runs a task that moves a piece, once both limits allow it. Tasks get memory in call order. */
  <T> CompletableFuture<T> move(DataRange piece, Supplier<CompletableFuture<T>> task) {
    int bytes = Math.toIntExact(piece.end() - piece.start());
    return buffered.with(bytes, () -> pace(bytes).thenCompose(_ -> task.get()));
  }

  private CompletableFuture<Void> pace(int bytes) {
    if (bytesPerSecond == 0) {
      return done();
    }
    long now = steps.nowNanos();
    long wait = Math.max(0, paidUntilNanos - now) + bytes * 1_000_000_000L / bytesPerSecond;
    paidUntilNanos = now + wait;
    return steps.pause(wait);
  }
}
