package io.leasefs.fuse.kernel;

import java.time.Duration;

/**
 * Lets only one thread receive requests while they all come from one thread of one program.
 *
 * <p>Such a caller often sends its next request before the thread that has answered is back in the
 * kernel. The kernel would then wake a second thread, while the first goes to sleep. So the spare
 * threads wait here instead. They return as soon as another caller appears, or when no request has
 * been received for a whole check interval, because the one thread is blocked or the mount is idle.
 * Thread-safe.
 */
final class ReceiverGate {
  /** This many requests in a row from one caller close the gate. */
  static final int STREAK = 64;

  private final long checkMillis;

  // Guarded by this.
  private int receivers;
  private int caller;
  private long streak;
  private long openings;
  private boolean watched;

  ReceiverGate(Duration checkInterval) {
    this.checkMillis = checkInterval.toMillis();
  }

  /** Returns when this thread may ask the kernel for a request. */
  synchronized void enter() {
    if (streak >= STREAK && receivers > 0) {
      try {
        awaitOpening();
      } catch (InterruptedException stopping) {
        open();
        Thread.currentThread().interrupt();
      }
    }
    receivers++;
  }

  /**
   * A thread has received a request from this caller. 0 stands for an unknown one, or for no
   * request.
   */
  synchronized void received(int from) {
    receivers--;
    if (from == 0 || from != caller) {
      open();
    }
    caller = from;
    streak++;
  }

  /** A thread has received a request that has no caller, and that rarely has to wait. */
  synchronized void receivedCleanUp() {
    receivers--;
  }

  /** Sends the spare threads back to the kernel. */
  private void open() {
    streak = 0;
    if (watched) {
      watched = false;
      openings++;
      notifyAll();
    }
  }

  /** The first thread to wait checks for progress. */
  private void awaitOpening() throws InterruptedException {
    long timeoutMillis = watched ? 0 : checkMillis;
    watched = true;
    long opening = openings;
    while (opening == openings) {
      long before = streak;
      wait(timeoutMillis);
      if (opening == openings && streak == before) {
        open();
      }
    }
  }
}
