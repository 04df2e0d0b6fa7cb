package io.leasefs.fuse.kernel;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Limits the threads that receive requests while all ordinary threads wait for the cluster. A
 * killed process cannot exit until the mount has answered a FLUSH for each of its open files, and
 * the kernel delivers those only after all earlier requests.
 *
 * <p>Each such thread takes one request and then ends. Only a few run their handlers at a time,
 * because handlers need heap. The others wait for their turn. Thread-safe.
 */
final class OverflowThreads {
  private static final int MAX_THREADS = 1_024;
  private static final int TURNS = 2;

  /** A thread that waits for its turn holds one request, of at most half this size. */
  private static final long HEAP_BYTES_PER_THREAD = 2L << 20;

  /** The mounts of a process share the limit. */
  private static final Semaphore THREADS =
      new Semaphore(
          (int) Math.min(MAX_THREADS, Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_THREAD));

  private static final ScopedValue<Semaphore> CURRENT_TURNS = ScopedValue.newInstance();

  private final Semaphore turns = new Semaphore(TURNS, /* fair= */ true);
  private final AtomicBoolean receiving = new AtomicBoolean();

  /** Returns whether to start a thread, which must call {@link #run}. One receives at a time. */
  boolean tryAdd() {
    if (receiving.getAndSet(true)) {
      return false;
    }
    boolean added = THREADS.tryAcquire();
    receiving.set(added);
    return added;
  }

  /** The newest thread no longer waits for a request. */
  void received() {
    receiving.set(false);
  }

  void run(Runnable thread) {
    try {
      ScopedValue.where(CURRENT_TURNS, turns).run(thread);
    } finally {
      THREADS.release();
    }
  }

  /** Runs a handler, after a wait if this is an overflow thread and the request closes nothing. */
  static void inTurn(Request request, Runnable handler) {
    if (!CURRENT_TURNS.isBound() || closes(request.slot)) {
      handler.run();
      return;
    }
    Semaphore turns = CURRENT_TURNS.get();
    try {
      turns.acquire();
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw Errno.ENOTCONN.exception();
    }
    try {
      if (!request.isGone()) { // Otherwise its process was killed meanwhile.
        handler.run();
      }
    } finally {
      turns.release();
    }
  }

  private static boolean closes(Slot slot) {
    return switch (slot) {
      case FLUSH, RELEASE, RELEASEDIR, FORGET -> true;
      default -> false;
    };
  }
}
