package io.leasefs.common.edge;

/** The clock of a client process, based on {@code System.nanoTime} and the wall clock. */
public final class NanoTimeClock implements Clock {
  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public long wallMillis() {
    return System.currentTimeMillis();
  }
}
