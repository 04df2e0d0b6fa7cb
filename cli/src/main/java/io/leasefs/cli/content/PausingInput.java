package io.leasefs.cli.content;

import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.locks.LockSupport;

/** An input that lets its reader finish what it has before it waits for more. One thread. */
final class PausingInput extends InputStream {
  private static final long LOOK_NANOS = 50_000;

  private final InputStream in;
  private final long gapNanos;
  private final Runnable finish;
  private long finishedNanos;
  private boolean unfinished;

  /**
   * Reads {@code in}, which its owner closes.
   *
   * @param gapNanos least time between two runs of {@code finish}: a fast pipe is often empty, too
   */
  PausingInput(InputStream in, long gapNanos, Runnable finish) {
    this.in = in;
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

  @Override
  public int available() {
    try {
      return in.available();
    } catch (IOException e) {
      return 0; // a named pipe may not know; what is really wrong, the read tells
    }
  }

  private void beforeRead() {
    for (long look = LOOK_NANOS; unfinished && available() == 0; look *= 2) {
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
