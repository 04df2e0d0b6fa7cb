package io.leasefs.client.activity;

import io.leasefs.common.api.Load;
import io.leasefs.common.model.FilePath;

/**
 * Counts the sequential reads or writes of one stream. A program may pass a byte at a time, so
 * small calls are collected, and count as one operation for every 64 KiB. The latency is the time
 * for which the stream made its caller wait. Not thread-safe.
 */
public final class StreamCounter {
  private final ActivityMeter meter;
  private final String file;
  private long readBytes;
  private long writtenBytes;
  private long waitedNanos;

  public StreamCounter(ActivityMeter meter, FilePath file) {
    this.meter = meter;
    this.file = file.text();
  }

  public void read(int bytes) {
    readBytes += bytes;
    if (readBytes >= Load.BYTES_PER_OPERATION) {
      flush();
    }
  }

  public void wrote(int bytes) {
    writtenBytes += bytes;
    if (writtenBytes >= Load.BYTES_PER_OPERATION) {
      flush();
    }
  }

  /** Returns the start time for {@link #waitedSince}, which is the client's clock. */
  public long now() {
    return meter.now();
  }

  public void waitedSince(long startNanos) {
    waitedNanos += meter.now() - startNanos;
  }

  /** Counts what has been collected as one operation. */
  public void flush() {
    if (readBytes + writtenBytes + waitedNanos > 0) {
      meter.countStream(file, readBytes, writtenBytes, waitedNanos);
      readBytes = 0;
      writtenBytes = 0;
      waitedNanos = 0;
    }
  }
}
