package io.leasefs.simulator.runtime;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Tracks whether a server is working on a call, or its answer may still be on the way. */
final class ServedCall {
  /** Longer than an answer waits at a full link. */
  static final long ANSWER_NANOS = 1_000_000_000L;

  private final EventLoop loop;
  private final Host host;
  private @Nullable SimulatedProcess server;
  private long lostAtNanos = Long.MAX_VALUE;

  ServedCall(EventLoop loop, Host host) {
    this.loop = loop;
    this.host = host;
  }

  <T> CompletableFuture<T> track(CompletableFuture<T> result) {
    server = host.process();
    var _ = result.whenComplete((_, _) -> lostAtNanos = loop.now() + ANSWER_NANOS);
    return result;
  }

  boolean isUnderWay() {
    return server != null && server.isAlive() && loop.now() < lostAtNanos;
  }
}
