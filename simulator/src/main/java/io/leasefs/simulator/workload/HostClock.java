package io.leasefs.simulator.workload;

import io.leasefs.common.edge.Clock;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedProcess;

/**
 * A client's clock. Unlike that of a {@link SimulatedProcess}, reading it never pauses a task, so
 * checks can use it.
 */
final class HostClock implements Clock {
  private final SimulatedProcess process;
  private final long suspendedAtStartNanos;

  HostClock(SimulatedProcess process) {
    this.process = process;
    this.suspendedAtStartNanos = suspendedNanos(process.host());
  }

  @Override
  public long nanos() {
    return process.host().monotonicNanos();
  }

  @Override
  public long wallMillis() {
    return process.wallMillis();
  }

  /** False once the machine has been suspended, which stops this clock. */
  boolean isReliable() {
    return suspendedNanos(process.host()) == suspendedAtStartNanos;
  }

  private static long suspendedNanos(Host host) {
    return host.bootNanos() - host.monotonicNanos();
  }
}
