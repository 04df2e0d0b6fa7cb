package io.leasefs.chunkserver.store.directory;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.TransientDiskException;
import java.io.IOException;
import java.util.concurrent.Executor;

/**
 * Tells from a disk's outstanding work whether it has stalled or hangs. Thread-safe.
 *
 * <p><b>Progress.</b> The page cache keeps answering while a device hangs, so ordinary reads and
 * writes are no progress. Fsyncs and uncached writes are, and so is a change of {@link
 * Disk#completedRequests}, which also shows the progress within one long fsync.
 *
 * <p><b>A stall</b> is the time for which work has waited without progress ({@link #stalledNanos}).
 * All work counts, including tasks that wait for a thread.
 *
 * <p><b>A hang</b> takes the disk out of service, so it needs more evidence ({@link
 * #checkForHang}). Only calls to the disk count. It is measured in checks, not on the clock, so a
 * pause of the process adds nothing.
 */
public final class DiskProgress {
  /** The device's statistics are read at most this often. */
  private static final long SAMPLE_NANOS = 50_000_000L;

  /**
   * Work of this age is stalled although the device is not, as on a frozen file system. Linux
   * reports a hung task after the same time.
   */
  private static final long FROZEN_NANOS = 120_000_000_000L;

  private static final long UNKNOWN = Long.MIN_VALUE;

  /** A disk that has hung for this many checks refuses new calls, so that no more threads block. */
  private static final int UNRESPONSIVE_CHECKS = 15;

  private enum Kind {
    /** A task of an executor, queued or running. It can stall, but not hang. */
    TASK,
    /** A call that may take many requests, such as an fsync. It does not hang while any ends. */
    CALL,
    /** A read is a few requests, so a device that completes others does not explain its age. */
    READ
  }

  /** Outstanding until it is closed. */
  final class Work implements AutoCloseable {
    private final Kind kind;

    /** Calls are frequent, so they read no clock. This is UNKNOWN until a stall is measured. */
    private long since;

    /** Whether it was outstanding at a check, which makes it a slow call. */
    private boolean seenByCheck;

    private long hungChecks;

    // Outstanding work forms a ring. A hash set would cost every write a new identity hash code.
    private Work previous = this;
    private Work next = this;

    private Work(Kind kind, long since) {
      this.kind = kind;
      this.since = since;
    }

    /** Returns for how many checks in a row this call has now been without progress. */
    private long countCheck(boolean deviceMoved) {
      boolean progress = answeredSinceCheck || (kind == Kind.CALL && deviceMoved);
      hungChecks = seenByCheck && !progress ? hungChecks + 1 : 0;
      seenByCheck = true;
      return hungChecks;
    }

    @Override
    public void close() {
      synchronized (DiskProgress.this) {
        previous.next = next;
        next.previous = previous;
        previous = this;
        next = this;
        if (seenByCheck) {
          answeredSinceCheck = true;
          hungForChecks = 0;
        }
      }
    }
  }

  private final Disk disk;
  private final Clock clock;

  // All that follows is guarded by this.
  private final Work ring = new Work(Kind.TASK, UNKNOWN); // Its next is the oldest work.
  private long errors;

  // For stalls.
  private long progressAt = UNKNOWN;
  private long sampledAt = UNKNOWN;
  private long requestsAtSample;

  // For hangs.
  private long requestsAtCheck;
  private boolean answeredSinceCheck; // An fsync or a slow call has ended.
  private volatile long hungForChecks; // Also read without the lock.

  public DiskProgress(Disk disk, Clock clock) {
    this.disk = disk;
    this.clock = clock;
  }

  /** Returns a view of the disk whose calls count as work. */
  public Disk watchedDisk() {
    return new WatchedDisk(disk, this);
  }

  /** The disk itself, for a caller that uses {@link #run}. */
  public Disk unwatchedDisk() {
    return disk;
  }

  /** Returns a view of the executor whose tasks count as work, also while they are queued. */
  public Executor watch(Executor executor) {
    return task -> {
      Work work = add(new Work(Kind.TASK, clock.nanos()));
      executor.execute(() -> {
        try (work) {
          task.run();
        }
      });
    };
  }

  /**
   * Runs a call that may bypass the {@linkplain #watchedDisk watched disk}, and counts it as work.
   */
  public void run(DiskCall call) throws IOException {
    try (var _ = beginCall()) {
      call.run();
    }
  }

  /** Returns 0 for an idle disk. It can be too low by the interval between calls. Never blocks. */
  public long stalledNanos() {
    long now = clock.nanos();
    synchronized (this) {
      if (isIdle()) {
        return 0;
      }
      Work oldest = ring.next;
      if (oldest.since == UNKNOWN) {
        oldest.since = now;
      }
      long age = now - oldest.since;
      if (age >= FROZEN_NANOS || isUnresponsive()) {
        return age;
      }
      sampleDevice(now);
      return Math.max(0, now - Math.max(oldest.since, progressAt));
    }
  }

  /** Returns for how many checks in a row a call has hung. To be called about every second. */
  public synchronized long checkForHang() {
    long requests = isIdle() ? requestsAtCheck : disk.completedRequests();
    long longest = 0;
    for (Work work = ring.next; !work.equals(ring); work = work.next) {
      if (work.kind != Kind.TASK) {
        longest = Math.max(longest, work.countCheck(requests != requestsAtCheck));
      }
    }
    requestsAtCheck = requests;
    answeredSinceCheck = false;
    hungForChecks = longest;
    return longest;
  }

  /** Whether a call hangs, so that new ones are refused until it returns. */
  public boolean isUnresponsive() {
    return hungForChecks >= UNRESPONSIVE_CHECKS;
  }

  /** Whether every call and task has ended. */
  public synchronized boolean isIdle() {
    return ring.next.equals(ring);
  }

  /** The number of calls that have failed, other than for a lack of resources. */
  public synchronized long errors() {
    return errors;
  }

  /** Counts an error, which leads to a probe of the disk, and returns it. */
  public synchronized IOException failed(IOException error) {
    if (!(error instanceof TransientDiskException)) {
      errors++;
    }
    return error;
  }

  public void requireResponsive() throws TransientDiskException {
    if (isUnresponsive()) {
      throw new TransientDiskException("the disk does not respond");
    }
  }

  /** Records progress if the device has completed a request since the last sample. */
  private void sampleDevice(long now) {
    if (now >= sampledAt + SAMPLE_NANOS) {
      sampledAt = now;
      long completed = disk.completedRequests();
      if (completed != requestsAtSample) {
        requestsAtSample = completed;
        progressAt = now;
      }
    }
  }

  Work beginCall() throws TransientDiskException {
    requireResponsive();
    return add(new Work(Kind.CALL, UNKNOWN));
  }

  Work beginRead() throws TransientDiskException {
    requireResponsive();
    return add(new Work(Kind.READ, UNKNOWN));
  }

  /** An fsync is never refused, because its failure means that data is lost. */
  Work beginForce() {
    return add(new Work(Kind.CALL, UNKNOWN));
  }

  /** Records progress: an fsync or an uncached write has ended. */
  void deviceAnswered() {
    long now = clock.nanos();
    synchronized (this) {
      progressAt = Math.max(progressAt, now);
      answeredSinceCheck = true;
    }
  }

  private synchronized Work add(Work work) {
    work.previous = ring.previous;
    work.next = ring;
    ring.previous.next = work;
    ring.previous = work;
    return work;
  }
}
