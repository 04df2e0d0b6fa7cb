package io.leasefs.master.log.ratis;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/**
 * Wakes one thread, even if the signal comes just before that thread waits. Ratis' own class loses
 * such a signal, and a new entry would then wait for the next heartbeat. Thread-safe.
 */
final class RememberedSignal extends AwaitForSignal {
  private final Semaphore signals = new Semaphore(0);

  RememberedSignal(Object name) {
    super(name);
  }

  @Override
  public void await() throws InterruptedException {
    signals.acquire();
    var _ = signals.drainPermits();
  }

  @Override
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    boolean signalled = signals.tryAcquire(time, unit);
    return signals.drainPermits() > 0 || signalled;
  }

  @Override
  public void signal() {
    if (signals.availablePermits() == 0) {
      signals.release();
    }
  }
}
