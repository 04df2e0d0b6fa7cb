package io.leasefs.cli.command;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Makes the wait for a pipe or terminal interruptible: a read that may block runs on another
 * thread. The stream must not be read again after an interrupt.
 */
final class InterruptibleInput extends InputStream {
  /**
   * Ctrl-C also ends the program that feeds a pipe. The end of the input is held back this long, so
   * that the signal arrives first and a truncated input is not taken for a complete one.
   */
  private static final Duration SIGNAL_DELAY = Duration.ofMillis(20);

  private final InputStream in;
  private final byte[] buffer = new byte[1 << 16];
  private final ExecutorService reader =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("input").factory());

  InterruptibleInput(InputStream in) {
    this.in = in;
  }

  /** Reads one byte and leaves the stream open. */
  static int readByte(InputStream in) throws IOException {
    InterruptibleInput input = new InterruptibleInput(in);
    try {
      return input.read();
    } finally {
      input.reader.shutdownNow();
    }
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] bytes, int from, int length) throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException();
    }
    if (available() > 0) {
      return in.read(bytes, from, length);
    }
    try {
      int count = reader.submit(() -> in.read(buffer, 0, Math.min(length, buffer.length))).get();
      System.arraycopy(buffer, 0, bytes, from, Math.max(0, count));
      if (count < 0) {
        Thread.sleep(SIGNAL_DELAY);
      }
      return count;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    }
  }

  @Override
  public int available() {
    try {
      return in.available();
    } catch (IOException e) {
      return 0; // A named pipe cannot tell; a real error shows in the next read.
    }
  }

  @Override
  public void close() throws IOException {
    reader.shutdownNow();
    in.close();
  }
}
