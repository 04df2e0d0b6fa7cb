package io.leasefs.client.buffer;

import java.util.concurrent.ForkJoinPool;

/** Limits the records and bytes that one appender has in flight. Thread-safe. */
public final class AppendPermits {
  private static final int MAX_RECORDS = 4096;

  private final long maxBytes;
  private int records;
  private long bytes;

  public AppendPermits(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Waits for room. The wait is managed, because a callback may wait here for later callbacks. */
  public void acquire(int length) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    ForkJoinPool.managedBlock(
        new ForkJoinPool.ManagedBlocker() {
          private boolean acquired;

          @Override
          public boolean isReleasable() {
            acquired = acquired || tryAcquire(length);
            return acquired;
          }

          @Override
          public boolean block() throws InterruptedException {
            synchronized (AppendPermits.this) {
              while (!isReleasable()) {
                AppendPermits.this.wait();
              }
            }
            return true;
          }
        });
  }

  private synchronized boolean tryAcquire(int length) {
    // The last record may exceed the byte limit, so small records cannot starve a large one.
    if (records >= MAX_RECORDS || bytes >= maxBytes) {
      return false;
    }
    records++;
    bytes += length;
    return true;
  }

  public synchronized void release(int length) {
    records--;
    bytes -= length;
    notifyAll();
  }
}
