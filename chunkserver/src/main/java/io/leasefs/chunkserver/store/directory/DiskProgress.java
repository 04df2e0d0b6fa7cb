package io.leasefs.chunkserver.store.directory;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Disk;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.Executor;

/**
 * Measures for how long a disk has had work outstanding and has completed none.
 *
 * <p>The page cache keeps answering while a device hangs, so ordinary reads and writes are no
 * progress. Fsyncs and uncached writes are, and so is a change of {@link Disk#completedRequests},
 * which also shows the progress within one long fsync. Thread-safe.
 */
public final class DiskProgress {
  /** The device's statistics are read at most this often. */
  private static final long SAMPLE_NANOS = 50_000_000L;

  /**
   * Work of this age is stalled although the device is not, as on a frozen file system. Linux
   * reports a hung task after the same time.
   */
  private static final long HUNG_NANOS = 120_000_000_000L;

  private static final long UNKNOWN = Long.MIN_VALUE;

  /** Outstanding until it is closed. */
  final class Work implements AutoCloseable {
    private long since;

    private Work(long since) {
      this.since = since;
    }

    @Override
    public void close() {
      synchronized (DiskProgress.this) {
        outstanding.remove(this);
      }
    }
  }

  private final Disk disk;
  private final Clock clock;

  // Guarded by this.
  private final SequencedSet<Work> outstanding = new LinkedHashSet<>();
  private long progressAt = UNKNOWN;
  private long sampledAt = UNKNOWN;
  private long completedRequests;

  public DiskProgress(Disk disk, Clock clock) {
    this.disk = disk;
    this.clock = clock;
  }

  /** Returns a view of the disk whose calls count as work. */
  public Disk watchedDisk() {
    return new WatchedDisk(disk, this);
  }

  /** Returns a view of the executor whose tasks count as work, also while they are queued. */
  public Executor watch(Executor executor) {
    return task -> {
      Work work = add(new Work(clock.nanos()));
      executor.execute(
          () -> {
            try (work) {
              task.run();
            }
          });
    };
  }

  /** Returns 0 for an idle disk. It can be too low by the interval between calls. Never blocks. */
  public long stalledNanos() {
    long now = clock.nanos();
    synchronized (this) {
      if (outstanding.isEmpty()) {
        return 0;
      }
      Work oldest = outstanding.getFirst();
      if (oldest.since == UNKNOWN) {
        oldest.since = now;
      }
      if (now - oldest.since >= HUNG_NANOS) {
        return now - oldest.since;
      }
      sampleDevice(now);
      return Math.max(0, now - Math.max(oldest.since, progressAt));
    }
  }

  private void sampleDevice(long now) {
    if (now >= sampledAt + SAMPLE_NANOS) {
      sampledAt = now;
      long completed = disk.completedRequests();
      if (completed != completedRequests) {
        completedRequests = completed;
        progressAt = now;
      }
    }
  }

  /** Calls are frequent, so they read no clock. Their age counts from when they are first seen. */
  Work beginCall() {
    return add(new Work(UNKNOWN));
  }

  void deviceAnswered() {
    long now = clock.nanos();
    synchronized (this) {
      progressAt = Math.max(progressAt, now);
    }
  }

  private synchronized Work add(Work work) {
    outstanding.add(work);
    return work;
  }
}
