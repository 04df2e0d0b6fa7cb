package io.leasefs.cli.content;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.locks.LockSupport;

/** An input stream that runs a flush callback before it blocks for more data. Not thread-safe. */
final class PausingInput extends FilterInputStream {
  private static final long POLL_NANOS = 50_000;

  private final long gapNanos;
  private final Runnable finish;
  private long finishedNanos;
  private boolean unfinished;

  /**
   * Wraps {@code in}, which the caller closes.
   *
   * @param gapNanos the minimum time between two runs of {@code finish}, because even a fast pipe
   *     is often empty
   */
  PausingInput(InputStream in, long gapNanos, Runnable finish) {
    super(in);
    this.gapNanos = gapNanos;
    this.finish = finish;
    this.finishedNanos = System.nanoTime() - gapNanos;
  }

  @Override
  public int read() throws IOException {
    beforeRead();
    return in.read();
  }

  @Override
  public int read(byte[] bytes, int from, int length) throws IOException {
    beforeRead();
    return in.read(bytes, from, length);
  }

  private void beforeRead() throws IOException {
    for (long look = POLL_NANOS; unfinished && available() == 0; look *= 2) {
      long left = gapNanos - (System.nanoTime() - finishedNanos);
      if (left <= 0) {
        finish.run();
        finishedNanos = System.nanoTime();
        break;
      }
      LockSupport.parkNanos(Math.min(look, left));
    }
    unfinished = true;
  }
}
