package io.leasefs.fuse.fs;

import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the cached bytes of an open file outlast a lock, which they do while the file
 * stays delegated. Thread-safe.
 *
 * <p>An unlock still discards the kernel's pages of a file that may be mapped, because nothing else
 * writes back a mapping's changes. Databases read their header after each lock, so the start of the
 * file is also kept here.
 */
final class LockedFileCache {
  /** How many files of all mounts may keep their start: a thirty-second of the heap. */
  static final int MAX_FILES = Math.clamp(Runtime.getRuntime().maxMemory() >> 22, 1, 256);

  private static final int MAX_BYTES = 128 << 10;

  private final LongSupplier currentTenure;
  private final Semaphore permits;

  /** The tenure in which all cached bytes were read; 0 if that is unknown. */
  private volatile long tenure;

  // Guarded by this.
  private @Nullable ByteBuffer start;
  private boolean startIsWholeFile;
  private long changes;

  LockedFileCache(LongSupplier currentTenure, Semaphore permits) {
    this.currentTenure = currentTenure;
    this.permits = permits;
  }

  /** Runs the invalidation if the file may have changed since the last lock. */
  void lockGranted(Runnable invalidation) {
    if (!isCurrent()) {
      clear();
      long granted = currentTenure.getAsLong();
      invalidation.run();
      tenure = granted;
    }
  }

  /** Fills the target from the kept bytes, or else by running the read. */
  void read(long offset, ByteBuffer target, Runnable read) {
    long changesBefore = changes();
    boolean current = offset < MAX_BYTES && isCurrent();
    if (current && tryRead((int) offset, target)) {
      return;
    }
    int from = target.position();
    read.run();
    int bytes = target.position() - from;
    if (current && offset == 0 && bytes <= MAX_BYTES) {
      keep(target.slice(from, bytes), target.hasRemaining(), changesBefore);
    }
  }

  /** Call it after the client has accepted these bytes. */
  synchronized void written(long offset, ByteBuffer bytes) {
    changes++;
    if (start != null) {
      startIsWholeFile &= offset + bytes.remaining() <= start.limit();
      if (offset < start.limit()) {
        start.put(
            (int) offset,
            bytes,
            bytes.position(),
            Math.min(bytes.remaining(), start.limit() - (int) offset));
      }
    }
  }

  /** Runs any other change of the content. */
  void change(Runnable change) {
    try {
      change.run();
    } finally {
      clear();
    }
  }

  synchronized void clear() {
    changes++;
    tenure = 0;
    if (start != null) {
      start = null;
      permits.release();
    }
  }

  private boolean isCurrent() {
    long known = tenure;
    return known != 0 && known == currentTenure.getAsLong();
  }

  private synchronized long changes() {
    return changes;
  }

  private synchronized boolean tryRead(int offset, ByteBuffer target) {
    if (start == null || (!startIsWholeFile && offset + target.remaining() > start.limit())) {
      return false;
    }
    if (offset < start.limit()) {
      target.put(start.slice(offset, Math.min(target.remaining(), start.limit() - offset)));
    }
    return true;
  }

  private synchronized void keep(ByteBuffer bytes, boolean wholeFile, long changesBefore) {
    if (changes == changesBefore && (start != null || permits.tryAcquire())) {
      start = ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
      startIsWholeFile = wholeFile;
    }
  }
}
