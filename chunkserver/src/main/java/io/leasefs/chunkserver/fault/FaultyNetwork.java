package io.leasefs.chunkserver.fault;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Applies the injected network faults to a server's streams and calls.
 *
 * @param clock measures delays
 * @param scheduler delivers delayed messages; the delivery tasks do not block
 */
public record FaultyNetwork(Faults faults, Clock clock, Scheduler scheduler) {
  private static final long DEADLINE_NANOS = 5_000_000_000L;

  /**
   * Creates the fault state of a new stream.
   *
   * @param party supplies the name of the other end, or an empty string while that is unknown
   * @param broken called when a partition that dropped a message heals
   */
  FaultyStream link(Supplier<String> party, Consumer<String> broken) {
    return new FaultyStream(this, party, broken);
  }

  DelayedMessages delayedMessages(LongSupplier delayNanos) {
    return new DelayedMessages(clock, scheduler, delayNanos);
  }

  /** Makes the call after a delay, or immediately if the delay is 0. */
  <T> CompletableFuture<T> later(long nanos, Supplier<CompletableFuture<T>> call) {
    if (nanos == 0) {
      return call.get();
    }
    CompletableFuture<CompletableFuture<T>> asked = new CompletableFuture<>();
    var _ = scheduler.after(nanos, () -> asked.complete(call.get()));
    return asked.thenCompose(answer -> answer);
  }

  /** Makes a call to or from this party. The delays of both directions apply before it starts. */
  public <T> CompletableFuture<T> call(String party, Supplier<CompletableFuture<T>> call) {
    return faults.isCut(party)
        ? unanswered(party)
        : later(faults.delayToNanos(party) + faults.delayFromNanos(party), call);
  }

  /** Simulates a call across a partition, which fails at its deadline. */
  <T> CompletableFuture<T> unanswered(String party) {
    LeaseFsException timeout =
        new LeaseFsException(ErrorCode.TIMED_OUT, party + " does not answer");
    return later(DEADLINE_NANOS, () -> CompletableFuture.failedFuture(timeout));
  }
}
