package io.leasefs.fuse.fs;

import io.leasefs.client.FileWriter;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.ErrnoException;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The state that all of a mount's descriptors of one file share. It orders their writes, and
 * remembers a failure until each descriptor has been told. Thread-safe.
 */
final class OpenFile {
  private static final long FLUSH_NANOS = 1_000_000_000L;
  private static final long CLOSE_NANOS = 10_000_000_000L;

  /** A failed write. Each failure is a new object. */
  static final class Failure {
    final Errno errno;

    Failure(Errno errno) {
      this.errno = errno;
    }
  }

  /** A step that uses the writers. */
  interface Step {
    void run(FileWrites writes) throws IOException;
  }

  final Inode inode;
  final HeldLocks locks = new HeldLocks();

  /** The number of handles. Guarded by {@link OpenFileTable}. */
  int handles;

  /** Whether the master keeps the file for this mount even without a name. */
  volatile boolean held;

  private final ReentrantLock mutex = new ReentrantLock();
  private final FileWrites writes;
  private final AtomicLong generation = new AtomicLong();
  private volatile @Nullable Failure failure;
  private volatile boolean writing;
  private volatile long pendingEnd;
  private volatile long writtenMillis;

  // Guarded by mutex.
  private long usedNanos;
  private long flushedNanos;

  OpenFile(Inode inode, FileWrites writes) {
    this.inode = inode;
    this.writes = writes;
  }

  /** Continues with the writer that has created the file. */
  void adopt(FileWriter creator) {
    change(
        writes -> {
          writtenMillis = creator.status().modifiedMillis();
          writes.adopt(creator);
        });
  }

  /** Runs a step that changes the content. */
  void change(Step step) {
    run(
        writes -> {
          usedNanos = System.nanoTime();
          if (!writing) {
            flushedNanos = usedNanos;
          }
          writtenMillis = System.currentTimeMillis();
          try {
            step.run(writes);
          } finally {
            invalidateReaders();
          }
        });
  }

  /** Runs a step. After a failure the writers are closed, and later steps open new ones. */
  void run(Step step) {
    mutex.lock();
    try {
      if (locks.areLost()) {
        writes.abandon();
        throw Errno.EIO.exception();
      }
      step.run(writes);
    } catch (IOException | RuntimeException cause) {
      Errno errno = Errors.errnoOf(cause);
      if (writing) {
        failure = new Failure(errno);
      }
      writes.abandon();
      throw errno.exception();
    } finally {
      pendingEnd = writes.pendingEnd();
      writing = writes.isOpen();
      mutex.unlock();
    }
  }

  /** Runs a step whose failure only the next write, fsync or close reports. */
  void runRecordingFailure(Step step) {
    try {
      run(step);
    } catch (ErrnoException recorded) {
      // If bytes may have been lost, run has kept the failure.
    }
  }

  /** Flushes bytes that have waited for a second, and closes idle writers. Never throws. */
  void maintain() {
    if (mutex.tryLock()) {
      try {
        runRecordingFailure(this::expire);
      } finally {
        mutex.unlock();
      }
    }
  }

  private void expire(FileWrites writes) throws IOException {
    long now = System.nanoTime();
    if (now - usedNanos > CLOSE_NANOS) {
      writes.close();
    } else if (now - usedNanos > FLUSH_NANOS) {
      writes.share();
    } else if (now - flushedNanos > FLUSH_NANOS) {
      flushedNanos = now;
      writes.flush();
    }
  }

  /** Whether {@link #maintain} has work and would not have to wait. */
  boolean needsMaintenance() {
    return writing && !mutex.isLocked();
  }

  /** Whether a writer is open or bytes are buffered. */
  boolean isWriting() {
    return writing;
  }

  /** A lower bound on the length that counts unflushed bytes. */
  long pendingEnd() {
    return pendingEnd;
  }

  /** The time of the last write. The master learns it only when the writers close. */
  long writtenMillis() {
    return writtenMillis;
  }

  @Nullable Failure failure() {
    return failure;
  }

  /** Changes whenever readers that were opened earlier may return old bytes. */
  long generation() {
    return generation.get();
  }

  void invalidateReaders() {
    generation.incrementAndGet();
  }
}
