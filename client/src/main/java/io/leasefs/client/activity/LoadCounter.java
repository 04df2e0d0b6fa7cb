package io.leasefs.client.activity;

import io.leasefs.common.api.Load;
import java.util.concurrent.atomic.AtomicLong;

/** The work that has been done under one name. Thread-safe; takes no lock. */
final class LoadCounter {
  final String name;
  private final AtomicLong operations = new AtomicLong();
  private final AtomicLong readBytes = new AtomicLong();
  private final AtomicLong writtenBytes = new AtomicLong();
  private final AtomicLong nanos = new AtomicLong();

  LoadCounter(String name) {
    this.name = name;
  }

  void addOperation(long tookNanos) {
    operations.incrementAndGet();
    nanos.addAndGet(tookNanos);
  }

  void addBytes(long read, long written) {
    if (read > 0) {
      readBytes.addAndGet(read);
    }
    if (written > 0) {
      writtenBytes.addAndGet(written);
    }
  }

  /** Returns what has been added since the previous call. */
  Load take() {
    return new Load(
        (double) operations.getAndSet(0),
        (double) readBytes.getAndSet(0),
        (double) writtenBytes.getAndSet(0),
        (double) nanos.getAndSet(0));
  }
}
