package io.leasefs.master.term;

import io.leasefs.common.edge.Clock;

/** A clock that the tasks of a test advance by the time that they are meant to take. */
final class ManualClock implements Clock {
  private long nanos;

  void passMillis(long millis) {
    nanos += millis * 1_000_000;
  }

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public long wallMillis() {
    return nanos / 1_000_000;
  }
}
