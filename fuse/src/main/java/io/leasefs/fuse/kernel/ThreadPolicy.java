package io.leasefs.fuse.kernel;

import java.util.concurrent.Semaphore;

/**
 * Decides how many threads serve a mount. Each has 2 MiB of native buffers, so the mounts of a
 * process share a limit. Thread-safe.
 */
final class ThreadPolicy {
  static final int MAX_THREADS = 64;

  /** A mount may have this many, whatever the others use. */
  static final int GUARANTEED_THREADS = 4;

  private final Semaphore shared;

  // Guarded by this.
  private int threads;
  private int idle;
  private int permits;
  private boolean saturated;
  private boolean used;
  private boolean progressed = true;
  private boolean stalled;
  private int kept = 1;

  ThreadPolicy(Semaphore shared) {
    this.shared = shared;
  }

  /** Returns whether to start a thread, which then counts as idle. */
  synchronized boolean tryAdd() {
    saturated |= idle == 0;
    if (idle > 0 || threads == MAX_THREADS) {
      return false;
    }
    if (threads >= GUARANTEED_THREADS) {
      if (!shared.tryAcquire()) {
        return false;
      }
      permits++;
    }
    threads++;
    idle++;
    return true;
  }

  synchronized void requestBegan() {
    used = true;
    idle--;
  }

  synchronized void requestEnded() {
    idle++;
    progressed = true;
    stalled = false;
  }

  /** Begins a stall if all threads are busy, and no request has ended since the last call. */
  synchronized void checkProgress() {
    stalled = idle == 0 && !progressed;
    progressed = false;
  }

  synchronized boolean isStalled() {
    return stalled && idle == 0;
  }

  /**
   * Whether some thread has been idle at all times since the last call. A mount that is in use
   * keeps a few threads, because it would start them again at once.
   */
  synchronized boolean hasHadSurplus() {
    kept = used ? GUARANTEED_THREADS : 1;
    boolean surplus = !saturated && idle > kept;
    saturated = false;
    used = false;
    return surplus;
  }

  /** Removes an idle thread, unless it is one of those to keep. */
  synchronized boolean tryRemove() {
    boolean spare = idle > kept;
    if (spare) {
      remove();
    }
    return spare;
  }

  synchronized void remove() {
    threads--;
    idle--;
    if (permits > 0) {
      permits--;
      shared.release();
    }
  }
}
