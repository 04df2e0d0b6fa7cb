package io.leasefs.server.admin;

import io.leasefs.common.edge.Scheduler;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Disconnects HTTP clients that stall. The JDK server can only limit the duration of a whole
 * request, which would end every long transfer. Here a thread sets a deadline before it uses its
 * socket, and is interrupted if it passes; that closes the socket. Thread-safe.
 */
final class IoDeadlines {
  /** For the TLS handshake, the headers and a body that is not streamed. */
  static final long REQUEST_NANOS = 10_000_000_000L;

  /** For a response that is not streamed, and for each block of a stream. */
  static final long BLOCK_NANOS = 60_000_000_000L;

  static final int BLOCK_BYTES = 64 << 10;

  private final ThreadLocal<Alarm> alarms;

  IoDeadlines(Scheduler timers) {
    alarms = ThreadLocal.withInitial(() -> new Alarm(timers, Thread.currentThread()));
  }

  /** Runs a task that begins by reading a request. */
  void serve(Runnable exchange) {
    set(REQUEST_NANOS);
    try {
      exchange.run();
    } finally {
      clear();
    }
  }

  /** Replaces the current thread's deadline. */
  void set(long nanos) {
    alarms.get().set(nanos);
  }

  /** Call it before work that must not be interrupted. */
  void clear() {
    alarms.get().clear();
  }

  /** Returns a view of a request body in which each block has a deadline. */
  InputStream guard(InputStream body) {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        set(BLOCK_NANOS);
        try {
          int count = body.readNBytes(bytes, offset, Math.min(length, BLOCK_BYTES));
          return count == 0 && length > 0 ? -1 : count;
        } finally {
          clear();
        }
      }
    };
  }

  /** Copies exactly {@code length} bytes to a client, with a deadline for each write. */
  void send(InputStream source, long length, OutputStream client) throws IOException {
    byte[] block = new byte[BLOCK_BYTES];
    for (long left = length; left > 0; ) {
      clear();
      int count;
      try {
        count = source.read(block, 0, (int) Math.min(left, block.length));
      } finally {
        set(BLOCK_NANOS);
      }
      if (count < 0) {
        throw new IOException("the content ended " + left + " bytes early");
      }
      client.write(block, 0, count);
      left -= count;
    }
  }

  /** The deadline of one thread. Only that thread sets and clears it. */
  private static final class Alarm {
    private final Scheduler timers;
    private final Thread thread;
    private Scheduler.@Nullable Cancellable pending;
    private long generation;
    private boolean fired;

    Alarm(Scheduler timers, Thread thread) {
      this.timers = timers;
      this.thread = thread;
    }

    synchronized void set(long nanos) {
      clear();
      long current = generation;
      pending = timers.after(nanos, () -> fire(current));
    }

    synchronized void clear() {
      generation++;
      if (pending != null) {
        pending.cancel();
        pending = null;
      }
      if (fired) {
        fired = false;
        var _ = Thread.interrupted();
      }
    }

    private synchronized void fire(long expected) {
      if (generation == expected) {
        fired = true;
        thread.interrupt();
      }
    }
  }
}
