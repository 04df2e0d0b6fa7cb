package io.leasefs.client.meta;

import io.leasefs.common.edge.Clock;
import java.util.concurrent.TimeUnit;

/**
 * When a request for a lease was sent, by both clocks. The monotonic one stops while the machine is
 * suspended, so the wall clock may also end the lease. It never extends one.
 */
public record SendTime(long nanos, long wallMillis) {
  static SendTime now(Clock clock) {
    return new SendTime(clock.nanos(), clock.wallMillis());
  }

  /** How long the lease may still be used. Its holder stops a tenth of the TTL early. */
  public long remainingNanos(Clock clock, long ttlNanos) {
    long wallNanos = TimeUnit.MILLISECONDS.toNanos(Math.abs(clock.wallMillis() - wallMillis));
    return Math.max(0, ttlNanos / 10 * 9 - Math.max(clock.nanos() - nanos, wallNanos));
  }
}
